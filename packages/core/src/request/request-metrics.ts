import type { Histogram, Metrics } from "@strongroom/runtime";

/** Upper bounds in milliseconds. */
const DURATION_BOUNDS = [0.5, 1, 2, 5, 10, 25, 50, 100, 250, 500, 1000, 5000, 30_000];

export function requestDurations(metrics: Metrics): Histogram {
  return metrics.histogram(
    "vault_core_handle_request",
    "Time from a request's arrival in the core to its response, in milliseconds.",
    DURATION_BOUNDS,
  );
}
