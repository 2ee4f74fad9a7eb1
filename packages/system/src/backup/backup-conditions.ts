import { isHeld } from "@strongroom/core/background";
import { ageSeconds, BACKUP_UNREADABLE, type Schedule } from "@strongroom/core/backup";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, ConditionSurvey, CoreServices } from "@strongroom/core/endpoint";
import { readPlan } from "@strongroom/core/node";
import { type ConditionKind, defineCondition, uncheckedIn } from "@strongroom/runtime";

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
    "Choose a bucket, or a folder on another disk that all machines share: `strongroom write sys/storage/raft/snapshot-auto/config/SUBJECT path_prefix=FOLDER`. Under systemd, the unit's ReadWritePaths must name the folder.",
});

export const BACKUP_OUTDATED: ConditionKind = defineCondition({
  name: "backup_outdated",
  severity: "warning",
  scope: "cluster",
  summary: "A schedule has had no backup since a rekey, a restore or the removal of the last backup's writer.",
  remedy: `Keep the earlier shares. The leader takes a new backup at once; \`strongroom read ${STATUS}/SUBJECT\` shows whether that fails.`,
});

export const BACKUP_UNSCHEDULED: ConditionKind = defineCondition({
  name: "backup_unscheduled",
  severity: "warning",
  scope: "cluster",
  summary: "The plan asks for backups, but none is scheduled.",
  remedy:
    "Create a schedule, as docs/guides/operate/backups.md says. If another system saves the snapshots, run " +
    "`strongroom write sys/plan shared_backups=false`.",
});

export function backupConditions({
  schedules,
  dependencies,
}: Pick<CoreServices, "dependencies" | "schedules">): ConditionSource {
  const { barrier, cluster } = dependencies;
  return {
    kinds: [BACKUP_FAILING, BACKUP_OLD, BACKUP_SHARES_DISK, BACKUP_OUTDATED, BACKUP_UNSCHEDULED],
    // A token that may read a schedule's status sees its conditions too.
    namespaced: true,
    async search(survey) {
      const { tx, namespace, viewer, add } = survey;
      if (namespace.id !== ROOT_NAMESPACE.id) return;
      const names = schedules.names(tx);
      if (names.length === 0) {
        if (readPlan(tx, barrier)?.sharedBackups && viewer.may("read", "sys/plan"))
          add(BACKUP_UNSCHEDULED, { name: "" });
        return;
      }
      const { members } = await cluster.status();
      for (const name of names) {
        const schedule = schedules.get(tx, name);
        if (schedule === undefined || !viewer.may("read", `${STATUS}/${name}`)) continue;
        addRuns(survey, name, schedule);
        // A hold takes no backup on purpose, and is a condition of its own.
        const detail = isHeld(tx) ? undefined : schedules.whyOutdated(tx, name, members);
        if (detail !== undefined) add(BACKUP_OUTDATED, { name, detail });
      }
    },
    ofNode: (tx, threads) =>
      readPlan(tx, barrier) && schedules.names(tx).length > 0 ? uncheckedIn(threads, [BACKUP_UNREADABLE]) : [],
  };
}

function addRuns({ nowMs, add }: ConditionSurvey, name: string, schedule: Schedule): void {
  const { errors, last, verified, createdMs, intervalSeconds } = schedule;
  const goodMs = verified?.startMs ?? createdMs;
  // The first failed run was due one interval after the last good one.
  const dueMs = Math.min(last?.startMs ?? nowMs, verified ? goodMs + intervalSeconds * 1000 : goodMs);
  if (errors > 0) add(BACKUP_FAILING, { name, detail: last?.error, sinceMs: dueMs });
  if (verified?.sharesDisk === true) add(BACKUP_SHARES_DISK, { name });
  const [age, limit] = [ageSeconds(schedule, nowMs), 2 * intervalSeconds + GRACE_SECONDS];
  if (age > limit) add(BACKUP_OLD, { name, detail: `no backup for ${age} s`, sinceMs: goodMs + limit * 1000 });
}
