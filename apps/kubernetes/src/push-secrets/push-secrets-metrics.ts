import type { Counter, Gauge, Metrics } from "@strongroom/runtime";

export function pushSecretsGauge(metrics: Metrics, ready: "true" | "false"): Gauge {
  return metrics.gauge("strongroom_controller_push_secrets", "PushSecrets that the controller serves.", { ready });
}

export function pushesCounter(metrics: Metrics): Counter {
  return metrics.counter("strongroom_controller_pushes", "Secrets in Strongroom that a PushSecret wrote or deleted.");
}
