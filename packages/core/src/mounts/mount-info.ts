/** The settings that a backend gets for a mount: its own, else the system's. */
import type { MountInfo, UserLockout } from "@strongroom/logical";
import { SYSTEM_LEASE_TTL_SECONDS } from "../common/ttl.ts";
import { isAuthMount, type MountEntry } from "./mount-entry.ts";

/** The default lockout settings, by the type of an auth mount. */
export type LockoutDefaults = Readonly<Record<string, UserLockout>>;

/** Default lease TTLs. */
export interface SystemTtls {
  readonly defaultLeaseTtlSeconds: number;
  readonly maxLeaseTtlSeconds: number;
}

export const DEFAULT_TTLS: SystemTtls = {
  defaultLeaseTtlSeconds: SYSTEM_LEASE_TTL_SECONDS,
  maxLeaseTtlSeconds: SYSTEM_LEASE_TTL_SECONDS,
};

export function mountInfoOf(entry: MountEntry, system: SystemTtls, lockouts: LockoutDefaults): MountInfo {
  const maxLeaseTtlSeconds = entry.maxLeaseTtlSeconds || system.maxLeaseTtlSeconds;
  const defaultLeaseTtlSeconds = entry.defaultLeaseTtlSeconds || system.defaultLeaseTtlSeconds;
  // As in Vault, 0 is the default. Taken literally, a time of 0 would turn the lockout off.
  const ownLockout = Object.fromEntries(Object.entries(entry.userLockout).filter(([, value]) => value !== 0));
  return {
    path: entry.path,
    type: entry.type,
    accessor: entry.accessor,
    uuid: entry.uuid,
    options: new Map(Object.entries(entry.options)),
    // The node's credentials may also unseal the cluster, so tenants never get them.
    mayUseNodeCredentials: entry.namespaceId === undefined,
    config: {
      defaultLeaseTtlSeconds: Math.min(defaultLeaseTtlSeconds, maxLeaseTtlSeconds),
      maxLeaseTtlSeconds,
      ...(isAuthMount(entry)
        ? { tokenType: entry.tokenType, userLockout: { ...lockouts[entry.type], ...ownLockout } }
        : {}),
    },
  };
}
