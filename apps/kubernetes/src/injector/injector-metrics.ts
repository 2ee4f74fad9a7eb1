import type { Gauge, Metrics } from "@strongroom/runtime";

/** Returns the function that counts one reviewed pod. */
export function reviewCounter(metrics: Metrics): (result: "injected" | "skipped" | "refused") => void {
  return (result) =>
    metrics
      .counter("strongroom_injector_reviews_total", "Pods that were reviewed: injected, skipped or refused.", {
        result,
      })
      .add();
}

export function expiryGauge(metrics: Metrics): Gauge {
  const help = "The end of the certificate that this replica serves.";
  return metrics.gauge("strongroom_injector_certificate_expiry_timestamp_seconds", help);
}
