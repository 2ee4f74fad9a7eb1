/** The names of this folder that `@strongroom/system` uses. */

export type { LeaseEntry } from "./lease-entry.ts";
export { batchHolder, DUE_LEASES, irrevocableRange, isTokenKey, mountUuidOf, tokenRange } from "./lease-keys.ts";
export { unknownLease } from "./lease-manager.ts";
export { type LeasePrefix, leaseIdOf, leaseOwner, prefixesOf, refsOf } from "./lease-paths.ts";
export { RETRY_WITHIN_MS } from "./lease-revoker.ts";
export { type LeaseRef, LeaseRows } from "./lease-rows.ts";
export type { FoundLease, Lease, TokenExpiry } from "./lease-store.ts";
export { addLeaseTask } from "./lease-tasks.ts";
export { createLeases, type Leases } from "./leases.ts";
export type { NewLease } from "./new-lease.ts";
export { revocationWarnings } from "./revocation-warnings.ts";
