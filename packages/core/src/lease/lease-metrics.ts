/** Lease metrics, with Vault's names. */
import type { Counter, Gauge, Histogram, Metrics } from "@strongroom/runtime";

/** Upper bounds in milliseconds. */
const REVOKE_BOUNDS = [1, 10, 100, 1000, 10_000, 60_000];
const LATE_BOUNDS = [100, 1000, 10_000, 60_000, 600_000, 3_600_000];

export interface LeaseMetrics {
  readonly leases: Gauge;
  readonly irrevocable: Gauge;
  readonly parked: Gauge;
  readonly queueLength: Gauge;
  readonly expirations: Counter;
  readonly expirationErrors: Counter;
  readonly timeInQueue: Histogram;
  readonly registered: Counter;
  readonly registeredAuth: Counter;
  readonly renewals: Counter;
  readonly revocations: Histogram;
  readonly prefixRevocations: Counter;
  readonly forcedRevocations: Counter;
}

export function leaseMetrics(metrics: Metrics): LeaseMetrics {
  return {
    leases: metrics.gauge(
      "vault_expire_num_leases",
      "Active leases; counted by the leader every minute, and above 100,000 leases every ten.",
    ),
    irrevocable: metrics.gauge(
      "vault_expire_num_irrevocable_leases",
      "Leases whose revocation failed too often; counted periodically by the leader.",
    ),
    parked: metrics.gauge(
      "strongroom_leases_parked",
      "Leases that have ended and wait to be revoked: for an unseal, an upgrade or the end of the hold after a restore; reported by the leader.",
    ),
    queueLength: metrics.gauge("vault_expire_job_manager_queue_length", "Due leases that the leader is revoking."),
    expirations: metrics.counter(
      "vault_expire_lease_expiration",
      "Leases that were revoked completely, after they expired or on request.",
    ),
    expirationErrors: metrics.counter("vault_expire_lease_expiration_error", "Failed attempts to revoke a lease."),
    timeInQueue: metrics.histogram(
      "vault_expire_lease_expiration_time_in_queue",
      "Delay between a lease's due time and its revocation, in milliseconds. It rises when revocations cannot keep up.",
      LATE_BOUNDS,
    ),
    registered: metrics.counter("vault_expire_register", "Leases created for secrets."),
    registeredAuth: metrics.counter("vault_expire_register_auth", "Leases created for tokens."),
    renewals: metrics.counter("vault_expire_renew", "Renewals of leases."),
    revocations: metrics.histogram(
      "vault_expire_revoke",
      "Time that engines take to revoke a lease, in milliseconds.",
      REVOKE_BOUNDS,
    ),
    prefixRevocations: metrics.counter("vault_expire_revoke_prefix", "Requests to revoke leases by prefix."),
    forcedRevocations: metrics.counter("vault_expire_revoke_force", "Requests to revoke leases by force."),
  };
}

export function closingMounts(metrics: Metrics): Gauge {
  return metrics.gauge(
    "strongroom_mounts_closing",
    "Disabled mounts with remaining leases or rows; reported by the leader.",
  );
}
