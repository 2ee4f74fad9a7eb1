/** Converts the request path's data into the fields of audit records. */
import type { AuditAuth, AuditMount, AuditOutcome, AuditResponse } from "@strongroom/audit";
import { ownerId } from "../common/namespace.ts";
import type { Identity } from "../identity/identity.ts";
import { allPolicies, grantingIdentity } from "../identity/token-identity.ts";
import { isAuthMount, type MountEntry } from "../mounts/mount-entry.ts";
import type { AuthInfo, CoreResult, WrapInfo } from "../request/request.ts";
import type { TokenEntry } from "../token/token-entry.ts";

const mounts = new WeakMap<MountEntry, AuditMount>();

/** Returns one object per entry, so that it is encoded only once. */
export function auditMount(entry: MountEntry, version: string): AuditMount {
  return mounts.getOrInsertComputed(entry, () => ({
    point: entry.path,
    type: entry.type,
    accessor: entry.accessor,
    runningVersion: entry.plugin?.running.version ?? `v${version}+builtin`,
    class: isAuthMount(entry) ? "auth" : "secret",
    clearRequestKeys: new Set(entry.auditNonHmacRequestKeys),
    clearResponseKeys: new Set(entry.auditNonHmacResponseKeys),
  }));
}

/** The token that came with a request. */
export function auditAuth(entry: TokenEntry, identity: Identity, token: Uint8Array | undefined): AuditAuth {
  const granting = grantingIdentity(entry, identity);
  return {
    ...(token === undefined ? undefined : { clientToken: token }),
    accessor: entry.accessor,
    displayName: entry.displayName,
    policies: allPolicies(entry.policies, granting),
    tokenPolicies: entry.policies,
    identityPolicies: granting.policies,
    noDefaultPolicy: entry.noDefaultPolicy,
    metadata: new Map(Object.entries(entry.meta)),
    numUses: entry.numUses,
    remainingUses: Math.max(0, entry.numUses - 1),
    entityId: entry.entityId,
    namespaceId: ownerId(entry),
    tokenType: entry.type,
    tokenTtlSeconds: entry.ttlSeconds,
    lineage: entry.origin,
    tokenIssueTimeMs: entry.issueTimeMs === 0 ? entry.creationTimeMs : entry.issueTimeMs,
  };
}

/** `result` is the one before wrapping. */
export function auditResponse(result: CoreResult, wrap: WrapInfo | undefined): AuditResponse | undefined {
  const wrapped = wrap === undefined ? undefined : { wrap };
  switch (result.kind) {
    case "data": {
      const { data, auth, lease, warnings, headers } = result;
      return {
        ...(data === null ? undefined : { data }),
        ...(auth === undefined || auth.mfaRequirement !== undefined ? undefined : { auth: newAuth(auth) }),
        ...(lease === undefined ? undefined : { leaseId: lease.leaseId }),
        ...(warnings === undefined ? undefined : { warnings }),
        ...(headers === undefined ? undefined : { headers }),
        ...wrapped,
      };
    }
    case "plain":
      return { data: result.body, ...wrapped };
    case "raw":
      return { raw: result, ...wrapped };
    case "stream":
      // The content is streamed and not recorded.
      return { data: { http_content_type: result.contentType, http_status_code: 200 } };
    case "empty":
    case "not-found":
      return wrapped;
  }
}

/** Takes the version only from a versioned KV mount, where the server writes `metadata`. Elsewhere a client may have. */
export function auditOutcome(result: CoreResult, mount: MountEntry | undefined): AuditOutcome {
  if (result.kind !== "data") return { status: result.kind === "not-found" ? "not_found" : "ok" };
  const status = result.status === 404 ? "not_found" : "ok";
  if (mount?.type !== "kv" || mount.options["version"] !== "2") return { status };
  const version = (result.data as { metadata?: { version?: unknown } } | null)?.metadata?.version;
  return typeof version === "number" ? { status, version } : { status };
}

function newAuth(auth: AuthInfo): AuditAuth {
  return {
    clientToken: auth.clientToken,
    accessor: auth.accessor,
    ...(auth.displayName === undefined ? undefined : { displayName: auth.displayName }),
    policies: auth.policies,
    tokenPolicies: auth.tokenPolicies,
    identityPolicies: auth.identityPolicies,
    metadata: new Map(Object.entries(auth.metadata ?? {})),
    numUses: auth.numUses,
    entityId: auth.entityId,
    tokenType: auth.tokenType,
    tokenTtlSeconds: auth.leaseDurationSeconds,
    lineage: auth.lineage,
  };
}
