/** The conditions that a restore leaves, also after the release of its hold. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const RESTORE_UNRECONCILED: ConditionKind = defineCondition({
  name: "restore_unreconciled",
  severity: "critical",
  scope: "cluster",
  summary: "Access that was withdrawn after the backup may work again in this restored cluster.",
  remedy:
    "Run `strongroom operator raft hold reconcile AUDIT_FILES` with the audit records of all old nodes, or without any if they " +
    "were archived. Do each task that `strongroom operator raft hold status` then lists, and record it with " +
    "`strongroom operator raft hold done PATH`.",
});

export const RESTORE_TASKS: ConditionKind = defineCondition({
  name: "restore_tasks",
  severity: "warning",
  scope: "cluster",
  summary: "A restore has lost writes that an operator must look at.",
  remedy:
    "Do each task that `strongroom operator raft hold status` lists, and record it with " +
    "`strongroom operator raft hold done PATH`.",
});
