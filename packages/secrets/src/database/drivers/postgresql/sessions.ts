/** Opens and closes sessions with PostgreSQL. Each new session looks for the primary again, so a switchover is followed. */
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { networkFailureOf } from "@strongroom/logical";
import { tlsOptions } from "@strongroom/network/tls";
import type { Client } from "pg";
import type { ConnectionSettings } from "../../driver.ts";
import type { SessionKind } from "../session-pool.ts";
import type { AuthMethod, Protection } from "./client-parameters.ts";
import { type ConnectionTarget, readConnectionUrl, type Server } from "./connection-url.ts";
import { UnsuitableServerError } from "./errors.ts";

type Library = typeof import("pg");
type Replaced = Partial<Pick<ConnectionTarget, "database" | "user" | "password" | "options">>;

/** What the server has asked for during a login. */
interface Challenge {
  method: AuthMethod;
  offersBinding: boolean;
}

export class PostgresqlSessions implements SessionKind<Client> {
  readonly #library: Library;
  readonly #settings: ConnectionSettings;
  readonly #target: ConnectionTarget;
  readonly #ended = new WeakSet<Client>();
  /** The server of the latest session. It is tried first, so that a server that is down costs a single timeout. */
  #latest: Server | undefined;

  /** `replaced` takes the place of those parts of the connection string. */
  constructor(library: Library, settings: ConnectionSettings, replaced: Replaced = {}) {
    this.#library = library;
    this.#settings = settings;
    this.#target = { ...readConnectionUrl(settings), ...replaced };
  }

  /** Returns the same sessions for another database or user of the server. */
  with(replaced: Replaced): PostgresqlSessions {
    const sessions = new PostgresqlSessions(this.#library, this.#settings, replaced);
    sessions.#latest = this.#latest;
    return sessions;
  }

  /** Takes the first server that accepts writes, since the engine does nothing else. */
  async open(signal: AbortSignal): Promise<Client> {
    const { hosts, needsPrimary } = this.#target;
    const rank = ({ host, port }: Server): number =>
      host === this.#latest?.host && port === this.#latest.port ? 0 : 1;
    let failure: unknown;
    let standby: Server | undefined;
    for (const server of hosts.toSorted((a, b) => rank(a) - rank(b))) {
      try {
        const session = await this.#connect(server, signal, { writable: needsPrimary || hosts.length > 1 });
        this.#latest = server;
        return session;
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof StandbyError) standby ??= server;
        // The first server's refusal says more than the last one's.
        else failure ??= error;
      }
    }
    if (standby !== undefined && !needsPrimary) return this.#connect(standby, signal, { writable: false });
    throw failure ?? new UnsuitableServerError("no server accepts writes");
  }

  async isAlive(session: Client): Promise<boolean> {
    return !this.#ended.has(session);
  }

  end(session: Client): void {
    // An error means that the session has already ended.
    session.end().catch(() => undefined);
  }

  destroy(session: Client): void {
    session.connection.stream.destroy();
  }

  async #connect(server: Server, signal: AbortSignal, wants: { readonly writable: boolean }): Promise<Client> {
    const { sslMode } = this.#target;
    const isPlain = sslMode === "disable" || (server.address ?? server.host).startsWith("/");
    try {
      return await this.#logIn(server, isPlain ? false : tlsFor(this.#target, this.#settings, server), signal, wants);
    } catch (error) {
      const mayBePlain = (sslMode === "allow" || sslMode === "prefer") && this.#settings.tls === undefined;
      if (!mayBePlain || networkFailureOf(error) !== "no-tls") throw error;
      return this.#logIn(server, false, signal, wants);
    }
  }

  async #logIn(
    { host, address = host, port }: Server,
    ssl: false | object,
    signal: AbortSignal,
    { writable }: { readonly writable: boolean },
  ): Promise<Client> {
    signal.throwIfAborted();
    const { user, password, database, connectTimeoutMs, applicationName, options, channelBinding } = this.#target;
    const challenge: Challenge = { method: "none", offersBinding: false };
    const session = new this.#library.Client({
      host: address,
      port,
      ssl,
      user,
      // The library calls it before it sends anything. It would look up an empty text in the environment.
      password: () => {
        checkChallenge(this.#target, challenge);
        return password;
      },
      database,
      enableChannelBinding: ssl !== false && channelBinding !== "disable",
      connectionTimeoutMillis: connectTimeoutMs,
      application_name: applicationName,
      keepAlive: true,
      ...(options === "" ? {} : { options }),
    });
    const isScramPending = watchChallenge(session, challenge, ssl !== false);
    // An error without a listener would end the process.
    session.on("error", () => this.#ended.add(session)).on("end", () => this.#ended.add(session));
    const abort = (): void => this.destroy(session);
    signal.addEventListener("abort", abort, { once: true });
    try {
      await session.connect();
      checkChallenge(this.#target, isScramPending() ? { method: "none", offersBinding: false } : challenge);
      if (writable && (await isReadOnly(session))) throw new StandbyError();
      return session;
    } catch (error) {
      this.destroy(session);
      throw signal.aborted ? signal.reason : error;
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }
}

const OTHER_NAME =
  "the server's certificate was not accepted, since it is for another host: give its name in tls_server_name, or accept any with tls_skip_name_verify=true";

class StandbyError extends Error {}

async function isReadOnly(session: Client): Promise<boolean> {
  const { rows } = await session.query<{ transaction_read_only: string }>("SHOW transaction_read_only");
  return rows[0]?.transaction_read_only === "on";
}

/** Records the server's requests in `challenge`. The result says whether the server has left SCRAM without its own proof. */
function watchChallenge({ connection }: Client, challenge: Challenge, isEncrypted: boolean): () => boolean {
  let isPending = false;
  const record = (method: AuthMethod, mechanisms: readonly string[] = []): void => {
    challenge.method = method;
    challenge.offersBinding = isEncrypted && mechanisms.includes("SCRAM-SHA-256-PLUS");
    isPending = method === "scram-sha-256";
  };
  connection.on("authenticationCleartextPassword", () => record("password"));
  connection.on("authenticationMD5Password", () => record("md5"));
  connection.on("authenticationSASL", (message: { mechanisms: string[] }) =>
    record("scram-sha-256", message.mechanisms),
  );
  connection.on("authenticationSASLFinal", () => {
    isPending = false;
  });
  return () => isPending;
}

function checkChallenge({ authMethods, channelBinding }: Protection, { method, offersBinding }: Challenge): void {
  if (channelBinding === "require" && !offersBinding) {
    throw new UnsuitableServerError(
      "channel_binding=require needs a login by SCRAM over TLS, which the server did not offer",
    );
  }
  if (!authMethods.includes(method)) {
    throw new UnsuitableServerError(
      `the server chose the authentication method ${method}, which require_auth excludes`,
    );
  }
}

/** An authority implies the check of the name, unlike in libpq: any holder of one of its certificates could get the password. */
function tlsFor({ sslMode, tlsVersions }: Protection, { tls, extra }: ConnectionSettings, { host }: Server): object {
  const checksChain = sslMode === "verify-ca" || sslMode === "verify-full" || tls?.ca !== undefined;
  const impliesName =
    tls?.serverName !== undefined || (tls?.ca !== undefined && extra.get("tls_skip_name_verify") !== "true");
  const checksName = sslMode === "verify-full" || (sslMode !== "verify-ca" && impliesName);
  const { ca, certificate: cert, privateKey: key, serverName, skipVerify } = tls ?? {};
  const options = tlsOptions(host, { ...tlsVersions, ca, cert, key, serverName, insecure: !checksChain || skipVerify });
  // The library replaces `servername` with the address that it connects to.
  const checkName = (_host: string, certificate: PeerCertificate): Error | undefined => {
    const error = checksName ? checkServerIdentity(serverName ?? host, certificate) : undefined;
    const isAskedFor = sslMode === "verify-full" || serverName !== undefined;
    return error === undefined || isAskedFor ? error : new UnsuitableServerError(OTHER_NAME);
  };
  return { ...options, checkServerIdentity: checkName };
}
