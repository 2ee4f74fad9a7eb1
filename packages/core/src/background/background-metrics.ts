import type { Counter, Gauge, Histogram, Metrics } from "@strongroom/runtime";

/** Upper bounds in milliseconds. */
const DURATION_BOUNDS = [1, 10, 100, 1000, 10_000, 60_000];

export interface TaskMetrics {
  readonly durations: Histogram;
  readonly failures: Counter;
}

/** `task` is the name of the background task. */
export function taskMetrics(metrics: Metrics, task: string): TaskMetrics {
  return {
    durations: metrics.histogram(
      "strongroom_background_run",
      "Duration of a pass of background work on the leader, in milliseconds.",
      DURATION_BOUNDS,
      { task },
    ),
    failures: metrics.counter("strongroom_background_failures", "Failed passes of background work.", { task }),
  };
}

export function holdGauge(metrics: Metrics): Gauge {
  return metrics.gauge(
    "strongroom_restore_hold",
    "1 while a restored cluster holds its revocations and scheduled jobs; reported by the leader.",
  );
}
