/** The operations of LDAP on one connection. All of them throw `DirectoryError`. */
import { tlsOptions } from "@strongroom/network/tls";
import {
  AddRequest,
  Attribute,
  BerWriter,
  BindRequest,
  Change,
  DeleteRequest,
  ExtendedRequest,
  type Filter,
  FilterParser,
  ModifyRequest,
  PagedResultsControl,
  SearchRequest,
} from "ldapts";
import type { Answer, Channel, Request } from "./channel.ts";
import { DirectoryError, describeResult, RESULT } from "./directory-error.ts";
import type { AttributeValues, LdifRecord } from "./ldif.ts";
import { decodeHexEscapes } from "./names.ts";
import type { Entry } from "./responses.ts";
import { type ConnectionSettings, DEREFERENCING, type Server, tlsOf } from "./settings.ts";

interface Credentials {
  readonly dn: string;
  readonly password: string;
}

const START_TLS = "1.3.6.1.4.1.1466.20037";
const PASSWORD_MODIFY = "1.3.6.1.4.1.4203.1.11.1";
/** Requests no attributes, RFC 4511 §4.5.1.8. An empty list would request all. */
const NO_ATTRIBUTES = "1.1";
const ANY_ENTRY = "(objectClass=*)";
/** The channel numbers the requests. */
const UNNUMBERED = { messageId: 0 };
const MAX_DIAGNOSTIC = 200;

/** Servers answer with these for a wrong password, and for an account that is unknown, locked or disabled. */
const REJECTIONS = [
  RESULT.invalidCredentials,
  RESULT.noSuchObject,
  RESULT.invalidDNSyntax,
  RESULT.inappropriateAuthentication,
  RESULT.insufficientAccessRights,
  RESULT.constraintViolation,
  RESULT.unwillingToPerform,
];

export class Directory {
  readonly #channel: Channel;
  readonly #server: Server;
  readonly #settings: ConnectionSettings;

  constructor(channel: Channel, server: Server, settings: ConnectionSettings) {
    this.#channel = channel;
    this.#server = server;
    this.#settings = settings;
  }

  /** Waits for the connection and its TLS. `probe` also waits for an answer, since a hung server still accepts connections. */
  async open({ probe }: { readonly probe: boolean }): Promise<void> {
    const { secure, name } = this.#server;
    const upgrades = this.#settings.starttls && !secure;
    try {
      await this.#channel.connected();
      if (upgrades) await this.#send("StartTLS", new ExtendedRequest({ ...UNNUMBERED, oid: START_TLS }));
      if (upgrades || secure) await this.#channel.secure(tlsOptions(this.#server.host, tlsOf(this.#settings)));
      else if (probe) await this.#channel.exchange(this.#searchRequest({ base: "", filter: ANY_ENTRY }, "base"));
    } catch (error) {
      this.#channel.close(error);
      throw error instanceof DirectoryError ? error : new DirectoryError(`${name}: ${this.#channel.failure}`);
    }
  }

  /** Authenticates the connection. Without credentials the connection becomes anonymous. */
  async bind(credentials?: Credentials): Promise<void> {
    await this.#send("the bind", new BindRequest({ ...UNNUMBERED, ...credentials }));
  }

  /** Binds, and returns whether the server accepts the password. */
  async accepts(credentials: Credentials): Promise<boolean> {
    // Servers treat these as anonymous binds and report success, RFC 4513 §5.1.2. Some end a password at NUL.
    if (credentials.dn === "" || credentials.password === "" || credentials.password.includes("\0")) return false;
    try {
      await this.bind(credentials);
      return true;
    } catch (error) {
      if (DirectoryError.hasResult(error, ...REJECTIONS)) return false;
      throw error;
    }
  }

  /** All entries below `base` that match. A result that the server has cut off is an error. */
  async search(query: Query): Promise<readonly Entry[]> {
    const size = Math.min(this.#settings.max_page_size, 2 ** 31 - 1);
    const request = this.#searchRequest(query, "sub");
    const pages: Answer[] = [];
    let cookie: Buffer = Buffer.alloc(0);
    do {
      if (size > 0) request.controls = [new PagedResultsControl({ value: { size, cookie } })];
      const page = await this.#send(`the search in "${query.base}"`, request);
      pages.push(page);
      cookie = page.cookie;
    } while (size > 0 && cookie.length > 0);
    return pages.flatMap(({ entries }) => entries);
  }

  /** Undefined if this server does not have the entry. */
  async read(dn: string, attributes: readonly string[] = []): Promise<Entry | undefined> {
    const request = this.#searchRequest({ base: dn, filter: ANY_ENTRY, attributes }, "base");
    try {
      return (await this.#send(`reading "${dn}"`, request)).entries[0];
    } catch (error) {
      if (DirectoryError.hasResult(error, RESULT.noSuchObject, RESULT.referral)) return undefined;
      throw error;
    }
  }

  /** Applies the record. `password`, which it may contain, is kept out of errors. */
  async change(record: LdifRecord, password: string = ""): Promise<void> {
    await this.#send(`${record.kind} "${record.dn}"`, changeRequest(record), { password });
  }

  /** Sets a password by the operation of RFC 3062, for which the server stores a hash. */
  async modifyPassword({ dn, password }: Credentials): Promise<void> {
    const value = new BerWriter();
    value.startSequence();
    value.writeString(dn, 0x80);
    value.writeString(password, 0x82);
    value.endSequence();
    const request = new ExtendedRequest({ ...UNNUMBERED, oid: PASSWORD_MODIFY, value: value.buffer });
    await this.#send(`setting the password of "${dn}"`, request, { password });
  }

  #searchRequest({ base, filter, attributes = [] }: Query, scope: "base" | "sub"): SearchRequest {
    return new SearchRequest({
      ...UNNUMBERED,
      baseDN: base,
      scope,
      filter: parseFilter(filter),
      attributes: attributes.length === 0 ? [NO_ATTRIBUTES] : [...attributes],
      derefAliases: DEREFERENCING[this.#settings.dereference_aliases] ?? "never",
      timeLimit: 0,
    });
  }

  /** The server's explanation is shown only for a change: other errors reach clients that have not logged in. */
  async #send(operation: string, request: Request, change?: { readonly password: string }): Promise<Answer> {
    const failed = `${this.#server.name}: ${operation} failed`;
    const answer = await this.#channel.exchange(request).catch(() => {
      throw new DirectoryError(`${failed}: ${this.#channel.failure}`, { uncertain: change !== undefined });
    });
    const { code, diagnostic } = answer;
    if (code === RESULT.success) return answer;
    const isSafe = change !== undefined && (change.password === "" || !diagnostic.includes(change.password));
    const explanation = isSafe ? diagnostic.slice(0, MAX_DIAGNOSTIC).replace(/\p{Cc}+/gu, " ") : "";
    throw new DirectoryError(`${failed}: ${describeResult(code)} ${explanation}`.trim(), { result: code });
  }
}

/** A connection that changes no entry. */
export type DirectoryReader = Omit<Directory, "change" | "modifyPassword">;

interface Query {
  readonly base: string;
  readonly filter: string;
  readonly attributes?: readonly string[];
}

/** Ignores white space between the parts of a filter, as OpenLDAP does. Throws `DirectoryError`. */
export function parseFilter(filter: string): Filter {
  const compact = filter.trim().replace(/(\)|\([&|!])\s+(?=[()])/g, "$1");
  try {
    // The parser would read escaped bytes above ASCII as Latin-1.
    return FilterParser.parseString(compact.replace(/(?:\\[89a-f][\da-f])+/gi, decodeHexEscapes));
  } catch {
    throw new DirectoryError("a configured search filter is not valid LDAP (RFC 4515)");
  }
}

function changeRequest(record: LdifRecord): Request {
  const target = { ...UNNUMBERED, dn: record.dn };
  const attribute = (values: AttributeValues): Attribute => new Attribute(values);
  switch (record.kind) {
    case "add":
      return new AddRequest({ ...target, attributes: record.attributes.map(attribute) });
    case "delete":
      return new DeleteRequest(target);
    case "modify": {
      const changes = record.attributes.map(
        (one) => new Change({ operation: one.operation, modification: attribute(one) }),
      );
      return new ModifyRequest({ ...target, changes });
    }
  }
}
