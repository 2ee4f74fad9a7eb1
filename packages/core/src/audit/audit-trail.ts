/**
 * Audits one request. It is recorded once before it is executed, however often its transaction runs, and once with its
 * response or error. A request that is rejected before that is recorded as an error; if one source causes many of
 * these, only their number is recorded.
 */
import {
  type AuditLog,
  AuditOutcomeError,
  type AuditRequest,
  AuditUnavailableError,
  LOGINS_OWNER,
  REFUSED_OWNER,
  type RecordedRequest,
} from "@strongroom/audit";
import {
  CONSUMER_HEADER,
  consumerHeaderIn,
  type Ended,
  type JsonObject,
  type Operation,
  type PathDefinition,
} from "@strongroom/logical";
import { asError, StrongroomError } from "@strongroom/runtime";
import { OutcomeUnknownError } from "@strongroom/storage";
import { outermost, ownerId, ROOT_NAMESPACE } from "../common/namespace.ts";
import { EMPTY_IDENTITY, type Identity } from "../identity/identity.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { NamespacedPath } from "../namespaces/namespace-tree.ts";
import type { CoreRequest, CoreResult, WrapInfo } from "../request/request.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import { auditAuth, auditMount, auditOutcome, auditResponse } from "./audit-records.ts";
import type { AuditSettings, AuditTable } from "./audit-table.ts";

/** Part of `CoreServices`. */
export interface AuditTrailServices {
  readonly dependencies: {
    readonly audit: AuditLog;
    /** The program's version, which every backend runs in. */
    readonly version: string;
  };
  readonly auditTable: AuditTable;
}

/** What is known of a request when it arrives. */
export interface IncomingRequest
  extends Pick<CoreRequest, "id" | "path" | "namespace" | "remoteAddress">,
    Partial<Pick<CoreRequest, "query" | "token" | "wrapTtlSeconds" | "remotePort" | "header" | "via">> {
  /** Empty if unknown. */
  readonly operation: Operation | "help" | "";
  readonly batch?: { readonly path: string };
}

export class AuditTrail {
  readonly #log: AuditLog;
  readonly #table: AuditTable;
  readonly #version: string;
  readonly #incoming: IncomingRequest;
  #recorded: RecordedRequest | undefined;
  #written: Promise<void> | undefined;
  #isHeld = false;
  #mountUuid: string | undefined;
  /** The other paths whose values the request takes, each with its namespace. */
  #reads: Map<string, RecordedRequest> | undefined;
  #readsWritten: Promise<void> | undefined;
  /** Set as soon as they are known, for the next record. */
  operation: AuditRequest["operation"];
  place: NamespacedPath | undefined;
  mount: MountEntry | undefined;
  entry: TokenEntry | undefined;
  identity: Identity = EMPTY_IDENTITY;
  body: JsonObject | undefined;
  route: PathDefinition | undefined;
  grantedBy: readonly string[] = [];
  /** The log of changes takes it from here too. */
  justification: AuditRequest["justification"];
  ended: Ended | undefined;
  /** The write is only checked. Its records have the operation `plan`, so that no reader takes them for those of a write. */
  isPlanned = false;
  /** The policies have allowed a write of a batch. Its error is then recorded completely, even if it never ran. */
  isAuthorized = false;
  /** The handler has accepted the write, which stays even if the request fails later. */
  isCommitted = false;
  /** The size of the request's records, once its response or its error is recorded. */
  bytes = 0;

  constructor({ dependencies, auditTable }: AuditTrailServices, incoming: IncomingRequest) {
    this.#log = dependencies.audit;
    this.#table = auditTable;
    this.#version = dependencies.version;
    this.#incoming = incoming;
    this.operation = incoming.operation;
  }

  /** If an attempt finds other gates than the one before, the request is recorded anew. Throws `AuditUnavailableError`. */
  setHeld(isHeld: boolean): void {
    if (isHeld === this.#isHeld) return;
    this.startAgain("the gates of the request have changed, so it starts again");
    this.#isHeld = isHeld;
  }

  /** Ends the record of an earlier attempt, so that the request is recorded anew. */
  startAgain(reason: string): void {
    if (this.#recorded !== undefined) this.#log.response(this.#recorded, undefined, reason, { status: "conflict" });
    this.#recorded = undefined;
  }

  /** Records the request before it is executed. Nothing may take effect before `written`. Throws `AuditUnavailableError`. */
  request(settings: AuditSettings): void {
    // An earlier attempt on an outdated state may have found another mount, or none.
    if (this.mount?.uuid !== this.#mountUuid) this.startAgain("the request's mount has changed, so it starts again");
    if (this.#recorded !== undefined) return;
    this.#mountUuid = this.mount?.uuid;
    this.#log.clearAccessors = settings.clearAccessors;
    this.#recorded = this.#log.request(this.#request(settings), this.#who(true));
    this.#written = this.#log.recorded();
  }

  /**
   * Records that the request takes the value of another path, as a read with records of its own. A copy or an unwrap
   * would otherwise be missing among the readers of a secret. Throws `AuditUnavailableError`.
   */
  read(path: string, namespace: NamespacedPath["namespace"] | undefined = this.place?.namespace): void {
    this.#reads ??= new Map();
    const key = `${namespace?.id} ${path}`;
    if (this.#reads.has(key)) return;
    const { body: _, query: __, mount, ...own } = this.#request(this.#table.latest);
    const read = {
      ...own,
      id: `${own.id}.${this.#reads.size + 1}`,
      operation: "read",
      mount: mount !== undefined && path.startsWith(mount.point) ? mount : undefined,
      ...(namespace && { namespace: namespace.path.slice(0, -1), namespaceId: namespace.id }),
      path,
      via: own.path,
    };
    this.#reads.set(key, this.#log.request(read, this.#who(true)));
    const written = this.#log.recorded();
    if (written === this.#readsWritten) return;
    this.#readsWritten = written;
    this.#written = Promise.all([this.#written, written]).then(() => undefined);
    // The request can fail for another reason before it waits for its records.
    this.#written.catch(() => undefined);
  }

  /** Resolves when the request's record is written. Rejects with `AuditUnavailableError` if that failed. */
  written(): Promise<void> | undefined {
    return this.#written;
  }

  /**
   * Records the response before it is sent. `tookEffect`: the request changed something, so if the response cannot be
   * recorded, the client does not learn what. Throws `AuditUnavailableError` or `AuditOutcomeError`.
   */
  async response(result: CoreResult, wrap: WrapInfo | undefined, tookEffect: boolean): Promise<void> {
    try {
      this.#recorded ??= this.#log.request(this.#request(this.#table.latest), this.#who(true));
      for (const read of this.#reads?.values() ?? []) this.#log.response(read, undefined);
      const { ended } = this;
      const outcome = auditOutcome(result, this.mount);
      this.#log.response(
        this.#recorded,
        auditResponse(result, wrap),
        undefined,
        ended ? { ...outcome, ended } : outcome,
      );
      this.#count();
      await this.#log.recorded();
    } catch (error) {
      this.#log.responseFailed();
      throw tookEffect ? new AuditOutcomeError(error) : error;
    }
  }

  /** Records an error before it is sent. Returns the error to send: `thrown`, or that it could not be recorded. */
  async refusal(thrown: unknown, tookEffect: boolean): Promise<unknown> {
    if (thrown instanceof AuditUnavailableError) return thrown;
    const { message } = asError(thrown);
    const code = thrown instanceof StrongroomError ? thrown.code : "internal";
    try {
      if (this.isAuthorized) this.#recorded ??= this.#log.request(this.#request(this.#table.latest), this.#who(true));
      if (this.#recorded !== undefined) {
        for (const read of this.#reads?.values() ?? []) this.#log.response(read, undefined, message, { status: code });
        const { isCommitted, ended } = this;
        this.#log.response(this.#recorded, undefined, message, {
          status: code,
          ...(isCommitted && { isCommitted, ended }),
        });
        this.#count();
        await this.#log.recorded();
      } else if (this.#log.refusal(this.#request(this.#table.latest, true), { code, message }, this.#who(false))) {
        await this.#log.recorded();
      }
      return thrown;
    } catch (error) {
      this.#log.responseFailed();
      return tookEffect || thrown instanceof OutcomeUnknownError ? new AuditOutcomeError(error) : error;
    }
  }

  #count(): void {
    this.bytes = this.#recorded?.bytes ?? 0;
    if (this.#reads !== undefined) for (const { bytes } of this.#reads.values()) this.bytes += bytes;
  }

  /** `isRefused`: the request is rejected before it is executed. */
  #request({ headers }: AuditSettings, isRefused = false): AuditRequest {
    const { id, path, namespace, query, token, wrapTtlSeconds, remoteAddress, remotePort, header } = this.#incoming;
    const { place, mount, body, entry } = this;
    // A token of the root namespace is charged there, wherever it acts.
    const isOfRoot = place === undefined || (entry !== undefined && entry.namespaceId === undefined);
    const tenant = (isOfRoot ? ROOT_NAMESPACE : outermost(place.namespace)).id;
    const anonymous = isRefused ? REFUSED_OWNER : LOGINS_OWNER + tenant;
    return {
      id,
      owner: entry === undefined ? anonymous : tenant,
      operation: this.isPlanned ? "plan" : this.operation,
      path: place?.path ?? path,
      namespace: place?.namespace.path.slice(0, -1) ?? namespace,
      namespaceId: place?.namespace.id,
      remoteAddress,
      remotePort: remotePort ?? 0,
      clientToken: token,
      clientTokenAccessor: entry?.accessor,
      mount: mount && auditMount(mount, this.#version),
      body: body?.bytes(),
      // Such a body is stored whole, also a member that is named like a field.
      fields: this.route?.takesArbitraryInput ? undefined : this.route?.fields,
      query,
      wrapTtlSeconds,
      // A token with limited uses makes no reports, so none may stand for its reads.
      consumer:
        this.operation === "read" && entry?.numUses === 0 ? consumerHeaderIn(header?.(CONSUMER_HEADER)) : undefined,
      via: this.#incoming.via ?? this.#incoming.batch?.path,
      isHeld: this.#isHeld,
      justification: this.justification,
      headers: headers.length === 0 || header === undefined ? undefined : this.#headers(headers, header),
    };
  }

  #headers(audited: AuditSettings["headers"], header: (name: string) => readonly string[]): AuditRequest["headers"] {
    const recorded = new Map<string, readonly string[]>();
    for (const { name, hmac } of audited) {
      const values = header(name);
      if (values.length > 0) recorded.set(name, hmac ? values.map((value) => this.#log.hash(value)) : values);
    }
    return recorded;
  }

  /** `granted`: the policy check is done. */
  #who(granted: boolean): Parameters<AuditLog["request"]>[1] {
    const { entry, identity, grantedBy } = this;
    if (entry === undefined) return undefined;
    const decision = { allowed: granted, grantingPolicies: granted ? grantedBy : [], namespaceId: ownerId(entry) };
    const caller = callerOf(entry, identity);
    return { caller, auth: () => auditAuth(entry, identity, this.#incoming.token), decision };
  }
}

const callers = new WeakMap<TokenEntry, { readonly identity: Identity }>();

/** One object for a token and its identity: the log encodes them only once. */
function callerOf(entry: TokenEntry, identity: Identity): object {
  if (identity === EMPTY_IDENTITY) return entry;
  let caller = callers.get(entry);
  if (caller?.identity !== identity) {
    caller = { identity };
    callers.set(entry, caller);
  }
  return caller;
}
