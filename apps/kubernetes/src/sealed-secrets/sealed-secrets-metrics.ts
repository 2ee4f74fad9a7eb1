import type { Counter, Gauge, Metrics } from "@strongroom/runtime";

export function sealedSecretsGauge(metrics: Metrics, synced: "true" | "false"): Gauge {
  return metrics.gauge("strongroom_controller_sealed_secrets", "SealedSecrets that the controller serves.", { synced });
}

export function kubesealCounter(metrics: Metrics, status: string): Counter {
  return metrics.counter("strongroom_controller_kubeseal_requests", "Requests to the port for kubeseal.", { status });
}
