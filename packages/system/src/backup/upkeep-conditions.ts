/** The conditions of a schedule whose backups succeed: its drills, and the removal of its old files. */
import { drillAgeSeconds, removalErrorOf, type Schedule } from "@strongroom/core/backup";
import type { ConditionSurvey } from "@strongroom/core/endpoint";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

/** One daily drill may be missed. */
const DRILL_AGE_MAX_SECONDS = 2 * 86_400;
/** A single drill may lose a file to the schedule's retention. */
const DRILL_FAILURES_MAX = 1;

export const BACKUP_UNDRILLED: ConditionKind = defineCondition({
  name: "backup_undrilled",
  severity: "warning",
  scope: "cluster",
  summary: "No backup is known to restore: the cluster's daily drill fails, or none has passed for two days.",
  remedy:
    "Repair the store, and give the leader's disk room for a second copy of the state. Then take a backup with " +
    "`strongroom operator raft snapshot take SUBJECT`, after which the leader drills again.",
});

export const BACKUP_REMOVAL_FAILING: ConditionKind = defineCondition({
  name: "backup_removal_failing",
  severity: "warning",
  scope: "cluster",
  summary: "The store refuses to delete old backups or segments, so it fills up.",
  remedy:
    "Let the nodes delete files in the store. They try again after each backup: `strongroom operator raft snapshot take SUBJECT`.",
});

export function addUpkeep({ nowMs, add }: ConditionSurvey, name: string, schedule: Schedule): void {
  const [{ drill }, age] = [schedule, drillAgeSeconds(schedule, nowMs)];
  if (drill !== undefined && (drill.failures > DRILL_FAILURES_MAX || age > DRILL_AGE_MAX_SECONDS)) {
    add(BACKUP_UNDRILLED, { name, detail: drill.error || `no drill has passed for ${age} s` });
  }
  const detail = removalErrorOf(schedule);
  if (detail !== "") add(BACKUP_REMOVAL_FAILING, { name, detail });
}
