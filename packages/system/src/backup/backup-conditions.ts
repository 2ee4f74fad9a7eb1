import { ageSeconds } from "@strongroom/core/backup";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, CoreServices } from "@strongroom/core/endpoint";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

const STATUS = "sys/storage/raft/snapshot-auto/status";
/** The time for the backup itself. */
const GRACE_SECONDS = 600;

export const BACKUP_FAILING: ConditionKind = defineCondition({
  name: "backup_failing",
  severity: "warning",
  scope: "cluster",
  summary: "The last scheduled backup has failed.",
  remedy: `Repair the store, or correct the schedule; the leader tries again. \`strongroom read ${STATUS}/SUBJECT\` has the reason.`,
});

export const BACKUP_OLD: ConditionKind = defineCondition({
  name: "backup_old",
  severity: "critical",
  scope: "cluster",
  summary: "A schedule has had no verified backup for two intervals and ten minutes.",
  remedy: `Repair the store, or correct the schedule. \`strongroom read ${STATUS}/SUBJECT\` shows its last run.`,
});

export const BACKUP_SHARES_DISK: ConditionKind = defineCondition({
  name: "backup_shares_disk",
  severity: "warning",
  scope: "cluster",
  summary: "Backups lie on the same disk as a node's data, so one failure would destroy both.",
  remedy:
    "Choose a bucket, or a folder on another disk: `strongroom write sys/storage/raft/snapshot-auto/config/SUBJECT path_prefix=FOLDER`. Under systemd, the unit's ReadWritePaths must name the folder.",
});

export function backupConditions(schedules: CoreServices["schedules"]): ConditionSource {
  return {
    kinds: [BACKUP_FAILING, BACKUP_OLD, BACKUP_SHARES_DISK],
    // A token that may read a schedule's status sees its conditions too.
    namespaced: true,
    search({ tx, namespace, nowMs, viewer, add }) {
      if (namespace.id !== ROOT_NAMESPACE.id) return;
      for (const name of schedules.names(tx)) {
        const schedule = schedules.get(tx, name);
        if (schedule === undefined || !viewer.may("read", `${STATUS}/${name}`)) continue;
        const { errors, last, verified, createdMs, intervalSeconds } = schedule;
        const goodMs = verified?.startMs ?? createdMs;
        // The first failed run was due one interval after the last good one.
        const dueMs = Math.min(last?.startMs ?? nowMs, verified ? goodMs + intervalSeconds * 1000 : goodMs);
        if (errors > 0) add(BACKUP_FAILING, { name, detail: last?.error, sinceMs: dueMs });
        if (verified?.sharesDisk === true) add(BACKUP_SHARES_DISK, { name });
        const [age, limit] = [ageSeconds(schedule, nowMs), 2 * intervalSeconds + GRACE_SECONDS];
        if (age > limit) add(BACKUP_OLD, { name, detail: `no backup for ${age} s`, sinceMs: goodMs + limit * 1000 });
      }
    },
  };
}
