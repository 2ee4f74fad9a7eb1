import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const BACKUP_COPY_FAILING: ConditionKind = defineCondition({
  name: "backup_copy_failing",
  severity: "warning",
  scope: "node",
  summary: "This member cannot copy the other members' backups, so a restore from its folder would miss some.",
  remedy:
    "Repair the folder SUBJECT on this machine, make room in it, or lower the schedule's retain. " +
    "The member then catches up within five minutes.",
});
