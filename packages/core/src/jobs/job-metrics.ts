/** Only the leader reports these, so that the values of all nodes can be added up. */
import type { Counter, Gauge, Metrics } from "@strongroom/runtime";

export interface JobMetrics {
  readonly overdue: Gauge;
  readonly parked: Gauge;
  readonly interrupted: Gauge;
  readonly runs: Counter;
  readonly failures: Counter;
}

export function jobMetrics(metrics: Metrics): JobMetrics {
  return {
    overdue: metrics.gauge(
      "strongroom_jobs_overdue",
      "Scheduled jobs, such as rotations, that are failing or more than a minute late; reported by the leader. A running backup is not late.",
    ),
    parked: metrics.gauge(
      "strongroom_jobs_parked",
      "Scheduled jobs that are due and wait for an upgrade, or for the unseal or unlock of their namespace; reported by the leader.",
    ),
    interrupted: metrics.gauge(
      "strongroom_jobs_interrupted",
      "Scheduled jobs that pause because their last runs ended with their leaders; reported by the leader.",
    ),
    runs: metrics.counter("strongroom_job_runs", "Runs of scheduled jobs."),
    failures: metrics.counter("strongroom_job_failures", "Failed runs of scheduled jobs."),
  };
}
