/** Quota metrics, with Vault's names. */
import type { Counter, Metrics } from "@strongroom/runtime";
import type { Violation } from "./quota-error.ts";

export function quotaViolations(metrics: Metrics, { type, name }: Violation): Counter {
  return type === "rate limit"
    ? metrics.counter("vault_quota_rate_limit_violation", "Requests that a rate limit refused.", { name })
    : metrics.counter("vault_quota_lease_count_violation", "Requests that a lease-count quota refused.", { name });
}
