import type { Counter, Metrics } from "@strongroom/runtime";

export function callCounter(metrics: Metrics, { method, result }: { method: string; result: "ok" | "error" }): Counter {
  return metrics.counter("strongroom_kms_calls", "Calls of the API server to the KMS plugin.", { method, result });
}
