/** The names of this folder that `@strongroom/system` uses. */

export { createLeaseCount, deleteLeaseCount, leaseCount } from "./lease-counts.ts";
export { LeaseQuotas } from "./lease-quotas.ts";
export type { QuotaScope } from "./quota-rules.ts";
export type { RateLimit } from "./rate-limiter.ts";
