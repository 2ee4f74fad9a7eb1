/** The interface between listeners and core: requests and results. The HTTP and the gRPC listener both use it. */
import type { AuditAuth } from "@strongroom/audit";
import type { ClientCertificates, JsonValue, Operation, RawJson } from "@strongroom/logical";
import type { SnapshotReader } from "@strongroom/storage";
import type { ResponseHold } from "../budgets/meter.ts";

export type OpenCeremony = "generate-root" | "rekey";

export interface CoreRequest {
  /** UUIDv4, created by the listener. */
  readonly id: string;
  /** A write arrives as `update`; core changes it to `create` if the engine reports that nothing exists there yet. */
  readonly operation: Operation | "help";
  /**
   * The path after `/v1/`, without a leading slash. The listener decodes it once and rejects empty and dotted segments.
   */
  readonly path: string;
  /** Decoded parameters of the query string, in order of arrival. */
  readonly query: ReadonlyMap<string, readonly string[]>;
  /** The request's token; the listener has made sure that there is only one. */
  readonly token?: Uint8Array;
  /** Unparsed JSON; undefined if the request had none. Core may overwrite it when the request is done. */
  readonly body?: Uint8Array;
  /** Replaces `body` on a path that streams it. */
  readonly upload?: AsyncIterable<Uint8Array>;
  readonly contentType?: string;
  /** The socket's remote address, never a header's claim. */
  readonly remoteAddress: string;
  readonly remotePort?: number;
  readonly clientCertificates?: ClientCertificates | undefined;
  /** The values of a header by lower-case name, for headers that are audited or passed to an engine. */
  readonly header?: (name: string) => readonly string[];
  /** Receives headers for the response, whatever kind it has, before `handle` settles. */
  readonly answerHeaders?: (headers: ReadonlyMap<string, string>) => void;
  /**
   * The path of the namespace, without surrounding slashes; empty for the root namespace. `path` may begin with further
   * namespaces. The pipeline moves them here before a handler gets the request.
   */
  readonly namespace: string;
  /**
   * The request is refused unless its path leads to this engine: set by a listener whose messages only one kind of
   * engine can answer.
   */
  readonly engine?: ExpectedEngine;
  /** The ceremonies that the listener lets clients start and cancel without a token. */
  readonly openCeremonies?: readonly OpenCeremony[];
  readonly idempotencyKey?: string;
  /** TTL for response wrapping, 1 or more; undefined if the response is not to be wrapped. */
  readonly wrapTtlSeconds?: number;
  /** Absolute, in the clock's monotonic milliseconds. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
  /** True once no response can reach the client. Unlike `signal`, it ends no work. */
  readonly hasClientLeft?: () => boolean;
  /**
   * Receives the holds on the memory of the result. The caller releases them when the response is sent or the client has
   * gone, also after an error. Without it the memory is returned when `handle` settles.
   */
  readonly holds?: ResponseHold[];
  /** Set by a listener that can answer with a wrapping token if a gate holds the request. Otherwise a gate refuses it. */
  readonly mayWait?: true;
  /** Set by core if the request runs a held one: the id of that. */
  readonly approved?: string;
  /** Set by core if the request is one of the reads of a batch. */
  readonly batch?: Batch;
  /** Set by core if the request is one of the writes of a batch: the path of the batch's own request. */
  readonly via?: string;
}

/** What the reads of one batch share. */
export interface Batch {
  /** The path of the batch's own request. */
  readonly path: string;
  /** A state that is at least as new as that request. */
  readonly snapshot: SnapshotReader;
  /** Throws `LogicalError` if the batch can take no more results. */
  requireRoom(): void;
  /** Receives a result before it is audited. Throws `LogicalError` if the client will not get it. */
  accept(result: CoreResult): void;
  /** Receives the size of the audit records of a read that was answered. */
  audited(bytes: number): void;
}

/**
 * Returns what the requests that an endpoint makes for its client take over from the client's own. A gate refuses them, since
 * the endpoint could not tell a held request from one that has run. The approval of `outer` covers none of them.
 */
export function innerRequest(outer: CoreRequest): CoreRequest {
  const { body: _body, upload: _upload, answerHeaders: _headers, idempotencyKey: _key, ...rest } = outer;
  const { wrapTtlSeconds: _wrapping, mayWait: _mayWait, approved: _approved, ...shared } = rest;
  return shared;
}

/** The request's namespace as the beginning of a path from the root. */
export function namespacePrefix({ namespace }: Pick<CoreRequest, "namespace">): string {
  return namespace === "" ? "" : `${namespace}/`;
}

export interface ExpectedEngine {
  /** The mount's path with a trailing slash. */
  readonly mountPath: string;
  readonly type: string;
  /** The mount's `version` option, for engines that have one. */
  readonly version?: string;
}

/** Object members, in output order. */
export type JsonMembers = { readonly [key: string]: JsonValue };

/** The token in the response to a login or a token creation. */
export interface AuthInfo {
  /** ASCII without characters that JSON escapes. */
  readonly clientToken: Uint8Array;
  /** Empty for a batch token. */
  readonly accessor: string;
  /** The token's display name, which only the audit uses. An old stored response lacks it. */
  readonly displayName?: string;
  /** Only the audit uses it. */
  readonly lineage?: AuditAuth["lineage"];
  /** The policies of the token and of its identity. */
  readonly policies: readonly string[];
  readonly tokenPolicies: readonly string[];
  readonly identityPolicies: readonly string[];
  /** Null if there is none, as in Vault. */
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly leaseDurationSeconds: number;
  readonly renewable: boolean;
  readonly entityId: string;
  readonly tokenType: "service" | "batch";
  readonly orphan: boolean;
  readonly numUses: number;
  /** Set if the login needs a second factor. There is no token then. */
  readonly mfaRequirement?: MfaRequirement;
}

export interface MfaRequirement {
  readonly requestId: string;
  /** By the name of the rule: the methods, one of which the login needs. */
  readonly constraints: Readonly<Record<string, readonly MfaOption[]>>;
}

interface MfaOption {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly usesPasscode: boolean;
  /** Set for a TOTP method for which the entity has no secret, so that no code can be right. */
  readonly lacksEnrolment?: true;
}

export interface LeaseInfo {
  readonly leaseId: string;
  readonly renewable: boolean;
  readonly ttlSeconds: number;
}

/** Replaces a response that is stored in the cubbyhole of a single-use token. */
export interface WrapInfo {
  /** ASCII without characters that JSON escapes. */
  readonly token: Uint8Array;
  readonly accessor: string;
  readonly ttlSeconds: number;
  /** The time of the wrapping, in log time. */
  readonly creationTimeMs: number;
  readonly creationPath: string;
  /** Accessor of the wrapped token or secret ID; undefined if there is none. */
  readonly wrappedAccessor?: string;
}

/** The status of a write that a gate holds. Its result is committed and repeated like any other, and sent as an error. */
export const HELD_STATUS = 403;

/** The result of a successful request; refusals are thrown as `StrongroomError`. */
export type CoreResult =
  | {
      readonly kind: "data";
      /** 200, `HELD_STATUS`, or 404 if Vault reports a missing entry with a body. */
      readonly status: number;
      readonly data: JsonMembers | RawJson | null;
      readonly warnings?: readonly string[];
      readonly mountType: string;
      /** If true, the members of `data` are repeated at the top level, as on some older `sys/` paths of Vault. */
      readonly topLevel?: boolean;
      readonly lease?: LeaseInfo;
      readonly auth?: AuthInfo;
      /** The accessor of the credential in `data`, reported if the response is wrapped. */
      readonly wrappedAccessor?: string;
      /** Set by an engine and allowed for its mount. */
      readonly headers?: ReadonlyMap<string, string>;
      /** If set, `data` is null and the response itself is not here. */
      readonly wrap?: WrapInfo;
    }
  /** No content: status 204. */
  | { readonly kind: "empty" }
  | { readonly kind: "not-found" }
  /** JSON without Vault's envelope, such as `sys/health`. */
  | {
      readonly kind: "plain";
      readonly status: number;
      readonly body: JsonMembers;
      readonly headers?: ReadonlyMap<string, string>;
    }
  /** Bytes that are not JSON, such as `sys/metrics`. */
  | {
      readonly kind: "raw";
      readonly status: number;
      readonly contentType: string;
      readonly body: Uint8Array;
      readonly headers?: ReadonlyMap<string, string>;
    }
  /** A byte stream of any length, such as a snapshot; can be read once, and `return` ends it early. */
  | { readonly kind: "stream"; readonly contentType: string; readonly body: AsyncIterable<Uint8Array> };
