import type { Gauge, Metrics } from "@strongroom/runtime";

export function openStreamsGauge(metrics: Metrics): Gauge {
  return metrics.gauge("strongroom_watch_streams", "Open streams of changes, audit records and log lines.");
}
