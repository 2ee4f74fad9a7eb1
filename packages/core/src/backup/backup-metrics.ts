/** Every unsealed node reports these from the replicated state, so they survive restarts and changes of the leader. */
import type { Gauge, Metrics } from "@strongroom/runtime";

export type BackupMetrics = Readonly<
  Record<"age" | "interval" | "errors" | "bytes" | "removalFails" | "window" | "archiveLag", Gauge>
>;

export function backupMetrics(metrics: Metrics, schedule: string): BackupMetrics {
  return {
    age: metrics.gauge(
      "strongroom_backup_age_seconds",
      "Age of a schedule's newest verified backup, or of the schedule if it has none.",
      { schedule },
    ),
    interval: metrics.gauge("strongroom_backup_interval_seconds", "Time between two backups of a schedule.", {
      schedule,
    }),
    errors: metrics.gauge("strongroom_backup_consecutive_errors", "Failed runs of a schedule since its last success.", {
      schedule,
    }),
    removalFails: metrics.gauge("strongroom_backup_removal_failing", "1 while old backups cannot be removed.", {
      schedule,
    }),
    window: metrics.gauge(
      "strongroom_backup_window_seconds",
      "Length of the newest span of time to which a schedule can restore; 0 without an archived log.",
      { schedule },
    ),
    archiveLag: metrics.gauge(
      "strongroom_backup_archive_lag_seconds",
      "Time since which writes are missing in a schedule's archived log; 0 while that is less than ten seconds.",
      { schedule },
    ),
    bytes: metrics.gauge("strongroom_backup_size_bytes", "Size of a schedule's newest verified backup.", { schedule }),
  };
}
