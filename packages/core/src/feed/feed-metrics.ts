import type { Counter, Metrics } from "@strongroom/runtime";

export function resyncCounter(metrics: Metrics): Counter {
  return metrics.counter("strongroom_watch_resyncs_total", "Watchers that had to read their secrets again.");
}
