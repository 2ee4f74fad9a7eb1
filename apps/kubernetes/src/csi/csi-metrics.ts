import type { Activity } from "@strongroom/delivery";
import type { Counter, Gauge, Metrics } from "@strongroom/runtime";

export interface CsiMetrics {
  readonly pods: Gauge;
  readonly mounts: (result: "ok" | "error") => Counter;
  readonly requests: (kind: Activity["kind"]) => Counter;
}

export function csiMetrics(metrics: Metrics): CsiMetrics {
  return {
    pods: metrics.gauge("strongroom_csi_pods", "Pods whose logins the CSI provider holds."),
    mounts: (result) => metrics.counter("strongroom_csi_mounts", "Calls of the CSI driver for a volume.", { result }),
    requests: (kind) =>
      metrics.counter("strongroom_csi_requests", "Requests to Strongroom: login, read, issue, renew or revoke.", {
        kind,
      }),
  };
}
