/** Every unsealed node reports these from the replicated state, so they survive restarts and changes of the leader. */
import type { Gauge, Metrics } from "@strongroom/runtime";

export type BackupMetrics = Readonly<
  Record<"age" | "interval" | "errors" | "bytes" | "removalFails" | "window" | "archiveLag" | "drillAge", Gauge>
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
    removalFails: metrics.gauge(
      "strongroom_backup_removal_failing",
      "1 while old backups or segments cannot be removed.",
      {
        schedule,
      },
    ),
    window: metrics.gauge(
      "strongroom_backup_window_seconds",
      "Length of the newest span of time that was read back as restorable; 0 without an archived log. A follower has the value of the last backup.",
      { schedule },
    ),
    archiveLag: metrics.gauge(
      "strongroom_backup_archive_lag_seconds",
      "Time since which writes are missing in a schedule's archived log; 0 while that is less than ten seconds.",
      { schedule },
    ),
    drillAge: metrics.gauge(
      "strongroom_backup_drill_age_seconds",
      "Time since the cluster's own drill of a schedule last passed, or since its first attempt if none has.",
      { schedule },
    ),
    bytes: metrics.gauge("strongroom_backup_size_bytes", "Size of a schedule's newest verified backup.", { schedule }),
  };
}
