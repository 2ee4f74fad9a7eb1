/**
 * Renewal: extends a token within the current limits. The auth method that issued the token decides whether it can
 * still be renewed, and a token role's period and explicit maximum are read again, so that an administrator can
 * withdraw them.
 */
import { type MountInfo, refused, type TokenGrant } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { calculateTtl, leastOf } from "../common/ttl.ts";
import { boundWarning, secondsUntil } from "../identity/bounds.ts";
import type { Lease } from "../lease/lease-store.ts";
import type { AuthInfo } from "../request/request.ts";
import type { TokenEntry } from "./token-entry.ts";
import { authInfo } from "./token-issuer.ts";
import type { TokenRole } from "./token-role.ts";
import type { TokenServices } from "./token-services.ts";

/** The inputs of a renewal besides the token. */
export interface Renewal {
  /** The client's increment; 0: the TTL that the token was created with. */
  readonly incrementSeconds: number;
  readonly nowMs: number;
  /** The mount that issued the token, with its current TTLs. */
  readonly mount: MountInfo;
  /** The auth method's current grant; undefined for a token that no login created, or without such a hook. */
  readonly grant: TokenGrant | undefined;
  /** The token's role with its current settings; undefined for a token that no role created. */
  readonly role: Pick<TokenRole, "periodSeconds" | "explicitMaxTtlSeconds"> | undefined;
  /** The token's lease, as the transaction has looked it up; undefined if it has none. */
  readonly lease: Lease | undefined;
  /** The token id for the response. */
  readonly clientToken: Uint8Array;
}

/** `entry` is the guarded entry of `hash` in `tx`. Throws `LogicalError` if it cannot be renewed. */
export function renewToken(
  tx: Transaction,
  { store, leases, bounds }: TokenServices,
  { hash, entry }: { readonly hash: Uint8Array; readonly entry: TokenEntry },
  renewal: Renewal,
): { readonly auth: AuthInfo; readonly warnings: readonly string[] } {
  const { incrementSeconds, nowMs, mount, grant, role } = renewal;
  if (!entry.renewable || entry.expireTimeMs === 0) {
    throw refused("lease is not renewable");
  }
  const current = grant ?? role;
  const periodSeconds = current?.periodSeconds ?? entry.periodSeconds;
  const granted = calculateTtl({
    incrementSeconds,
    ttlSeconds: grant?.ttlSeconds ?? entry.ttlSeconds,
    maxTtlSeconds: grant?.maxTtlSeconds ?? 0,
    explicitMaxTtlSeconds: leastOf(entry.explicitMaxTtlSeconds, current?.explicitMaxTtlSeconds ?? 0),
    periodSeconds,
    mount: mount.config,
    issueTimeMs: entry.creationTimeMs,
    nowMs,
  });
  // The membership may have been shortened since the token got its explicit maximum.
  const endMs = bounds.endOf(tx, entry.origin?.bounds ?? []);
  const ttlSeconds = Math.min(granted.ttlSeconds, secondsUntil(endMs, nowMs));
  const warnings = ttlSeconds < granted.ttlSeconds ? [...granted.warnings, boundWarning(endMs)] : granted.warnings;
  const issueTimeMs = Math.floor(nowMs);
  const expireTimeMs = issueTimeMs + ttlSeconds * 1000;
  const internal = grant === undefined ? undefined : { internal: grant.internal };
  if (entry.leaseHandle !== "")
    leases.renew(tx, renewal.lease?.found ?? entry.leaseHandle, { expireTimeMs, ...internal });
  const renewed = { ...entry, periodSeconds, issueTimeMs, expireTimeMs };
  store.put(tx, hash, renewed);
  return { auth: { ...authInfo(renewed, renewal.clientToken), leaseDurationSeconds: ttlSeconds }, warnings };
}
