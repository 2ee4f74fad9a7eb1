/** Turns a backend's grants into state, in the request's command: a login's token, a secret's lease. */
import {
  type AliasCase,
  type AuthResponse,
  type HeldLease,
  invalid,
  type LeaseGrant,
  type LogicalError,
  type Origin,
  presentAt,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { calculateTtl } from "../common/ttl.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { boundWarning } from "../identity/bounds.ts";
import type { MfaQuestion } from "../identity/mfa/approvals.ts";
import type { NewLease } from "../lease/new-lease.ts";
import type { CoreResult, LeaseInfo } from "../request/request.ts";
import type { Bearer } from "../token/authenticator.ts";
import { type LoginRequest, logIn } from "../token/mfa-login.ts";
import type { TokenServices } from "../token/token-services.ts";

/** The request that gets the token or the lease. */
export interface Grantee extends Pick<LoginRequest, "mount" | "nowMs" | "path" | "remoteAddress"> {
  /** Undefined for a login. */
  readonly bearer: Bearer | undefined;
}

export interface GrantedLease {
  readonly info: LeaseInfo;
  readonly held: HeldLease;
  readonly registered: NewLease;
  readonly warnings: readonly string[];
}

/** Returns the error or the question of a second factor. Throws `LogicalError` for a grant that no token can have. */
export function loginResult(
  tx: Transaction,
  grantee: Grantee & Pick<LoginRequest, "mfaHeaders" | "approvals"> & { readonly aliasCase: AliasCase | undefined },
  { grant, warnings = [] }: AuthResponse,
  services: Pick<CoreServices, "identities" | "mounts" | "tokens" | "dependencies">,
): CoreResult | LogicalError | MfaQuestion {
  const { entropy, store } = services.dependencies;
  const presentMs = (): number => presentAt(store, grantee.nowMs);
  const login = logIn(tx, services, grant, { ...grantee, presentMs, entropy });
  if (!("auth" in login)) return login;
  const all = [...warnings, ...login.warnings];
  const warned = all.length === 0 ? undefined : { warnings: all };
  return { kind: "data", status: 200, data: null, mountType: grantee.mount.type, auth: login.auth, ...warned };
}

/**
 * Registers the lease of a secret. With `claimedUntilMs`, it counts only after `LeaseStore.settle`, and is revoked if
 * that does not happen in time. Throws `LogicalError` if the lease would expire at once.
 */
export function grantLease(
  tx: Transaction,
  { mount, path, bearer, nowMs, origin }: Grantee & { readonly origin: Origin },
  lease: LeaseGrant,
  { leases, cutoffs }: TokenServices,
  options?: { readonly claimedUntilMs: number },
): GrantedLease {
  const { entry, hash, useLimited } = present(bearer, "a secret is leased to a token");
  if (useLimited && entry.numUses === 0) {
    throw invalid(
      "this request is the token's last use, and a lease would end with the token: use a token with more uses",
    );
  }
  const { ttlSeconds, maxTtlSeconds, internal } = lease;
  const granted = calculateTtl({
    incrementSeconds: 0,
    ttlSeconds,
    maxTtlSeconds,
    explicitMaxTtlSeconds: 0,
    periodSeconds: 0,
    mount: mount.config,
    issueTimeMs: nowMs,
    nowMs,
  });
  const issueTimeMs = Math.floor(nowMs);
  // The expiry of a batch token revokes nothing, so its lease expires no later than the token.
  const latestMs = entry.type === "batch" && entry.expireTimeMs !== 0 ? entry.expireTimeMs : Number.POSITIVE_INFINITY;
  const boundMs = Math.min(...(origin.bounds ?? []).map(({ endMs }) => endMs));
  const expireTimeMs = Math.max(issueTimeMs, Math.min(issueTimeMs + granted.ttlSeconds * 1000, latestMs, boundMs));
  const renewable = lease.renewable && entry.type !== "batch";
  const registered = {
    kind: "secret",
    path,
    mountUuid: mount.uuid,
    tokenHash: entry.type === "batch" ? entry.parentHash : hash,
    batch: entry.type === "batch" ? cutoffs.provenanceOf(tx, entry) : undefined,
    issueTimeMs,
    expireTimeMs,
    renewable,
    internal,
    ttlSeconds,
    maxTtlSeconds,
    origin,
  } as const;
  const leaseId = leases.register(tx, registered, options);
  const below = path.slice(mount.path.length);
  return {
    info: { leaseId, renewable, ttlSeconds: Math.floor((expireTimeMs - issueTimeMs) / 1000) },
    held: { leaseId, path: below, issueTimeMs, expireTimeMs, incrementSeconds: 0, internal },
    registered,
    warnings: boundMs === expireTimeMs ? [...granted.warnings, boundWarning(boundMs)] : granted.warnings,
  };
}
