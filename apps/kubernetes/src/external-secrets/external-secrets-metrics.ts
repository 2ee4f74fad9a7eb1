import type { Activity } from "@strongroom/delivery";
import type { Counter, Gauge, Metrics } from "@strongroom/runtime";

export interface SyncMetrics {
  readonly ready: Gauge;
  readonly failing: Gauge;
  readonly writes: Counter;
  readonly restarts: Counter;
  readonly requests: (kind: Activity["kind"]) => Counter;
}

export function syncMetrics(metrics: Metrics): SyncMetrics {
  const objects = (ready: string): Gauge =>
    metrics.gauge("strongroom_controller_external_secrets", "ExternalSecrets that the controller serves.", { ready });
  return {
    ready: objects("true"),
    failing: objects("false"),
    writes: metrics.counter("strongroom_controller_secret_writes", "Secrets that were created, changed or deleted."),
    restarts: metrics.counter("strongroom_controller_restarts", "Workloads that were restarted."),
    requests: (kind) =>
      metrics.counter(
        "strongroom_controller_requests",
        "Requests to Strongroom: login, read, issue, renew or revoke.",
        { kind },
      ),
  };
}
