/** The content of a record in clear. HMACs are computed when it is written. */
import type { Ended, FieldSchemas, JsonValue, Origin } from "@strongroom/logical";

/** The caller, or the identity created by a login. Empty and absent members are left out of the record. */
export interface AuditAuth {
  readonly clientToken?: Uint8Array;
  readonly accessor?: string;
  readonly displayName?: string;
  readonly policies?: readonly string[];
  readonly tokenPolicies?: readonly string[];
  readonly identityPolicies?: readonly string[];
  readonly noDefaultPolicy?: boolean;
  readonly metadata?: ReadonlyMap<string, string>;
  /** 0: unlimited. */
  readonly numUses?: number;
  readonly remainingUses?: number;
  readonly entityId?: string;
  /** The token's namespace (default: `root`). */
  readonly namespaceId?: string;
  readonly tokenType?: string;
  readonly tokenTtlSeconds?: number;
  readonly tokenIssueTimeMs?: number;
  readonly lineage?: Pick<Origin, "role" | "creator"> | undefined;
}

/** How a request ended, as the server knows it. */
export interface AuditOutcome {
  /** `ok`, `not_found`, or the code of the error. */
  readonly status: string;
  /** The version of the KV secret that the response describes. */
  readonly version?: number;
  /** The request has failed after its commit. */
  readonly isCommitted?: boolean;
  readonly ended?: Ended | undefined;
}

export interface AuditMount {
  readonly point: string;
  readonly type: string;
  readonly accessor: string;
  readonly runningVersion: string;
  readonly class: "secret" | "auth";
  /** Members whose strings are recorded in clear, at any depth: `audit_non_hmac_request_keys` and `…_response_keys`. */
  readonly clearRequestKeys: ReadonlySet<string>;
  readonly clearResponseKeys: ReadonlySet<string>;
}

/** Who has approved a request, and why it was made. Records have it in clear text. */
export interface Justification {
  /** The entities whose approvals count. */
  readonly approvedBy: readonly { readonly entityId: string; readonly name: string }[];
  /** The requester's own words, or empty. */
  readonly reason: string;
  /** The request has passed a protection without approval. */
  readonly isEmergency?: true;
}

export interface AuditRequest {
  readonly id: string;
  readonly operation: string;
  /** The path after `/v1/`. */
  readonly path: string;
  /** For a read that is part of another request, such as a copy: the path of that request. */
  readonly via?: string | undefined;
  /** A gate has stopped the request, so it does not run. */
  readonly isHeld?: boolean;
  readonly justification?: Justification | undefined;
  /** For a read: the name that a consumer has sent with it. */
  readonly consumer?: string | undefined;
  /** The party whose share of the retained records the request uses; see `stream/owners.ts`. Default: `root`. */
  readonly owner?: string | undefined;
  /** Empty: the root namespace. */
  readonly namespace: string;
  /** Missing if the request was refused before its namespace was found. */
  readonly namespaceId?: string | undefined;
  readonly remoteAddress: string;
  /** 0 if unknown. */
  readonly remotePort: number;
  /** The presented token, valid or not. */
  readonly clientToken?: Uint8Array | undefined;
  readonly clientTokenAccessor?: string | undefined;
  readonly mount?: AuditMount | undefined;
  /** Validated JSON; absent if the request had no readable body. */
  readonly body?: Uint8Array | undefined;
  /** The declared members of the body. Without them, each of its numbers may be a secret. */
  readonly fields?: FieldSchemas | undefined;
  readonly query?: ReadonlyMap<string, readonly string[]> | undefined;
  readonly wrapTtlSeconds?: number | undefined;
  readonly headers?: ReadonlyMap<string, readonly string[]> | undefined;
}

export interface AuditDecision {
  readonly allowed: boolean;
  /** The names of the ACL policies that allowed the request. */
  readonly grantingPolicies: readonly string[];
  /** The namespace of these policies (default: `root`). */
  readonly namespaceId?: string;
}

export interface AuditWrap {
  readonly ttlSeconds: number;
  readonly token: Uint8Array;
  readonly accessor: string;
  readonly creationTimeMs: number;
  readonly creationPath: string;
  readonly wrappedAccessor?: string;
}

export interface AuditResponse {
  readonly data?: JsonValue;
  readonly auth?: AuditAuth;
  readonly leaseId?: string;
  readonly warnings?: readonly string[];
  readonly redirect?: string;
  readonly wrap?: AuditWrap;
  /** Set by an engine. Recorded as HMACs. */
  readonly headers?: ReadonlyMap<string, string>;
  /** A response that is not JSON. */
  readonly raw?: { readonly status: number; readonly contentType: string; readonly body: Uint8Array };
}
