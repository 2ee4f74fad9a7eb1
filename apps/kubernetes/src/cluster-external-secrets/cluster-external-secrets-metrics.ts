import type { Gauge, Metrics } from "@strongroom/runtime";

export function clusterExternalSecretsGauge(metrics: Metrics, ready: "true" | "false"): Gauge {
  const help = "ClusterExternalSecrets that the controller serves.";
  return metrics.gauge("strongroom_controller_cluster_external_secrets", help, { ready });
}
