import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const BACKUP_UNREADABLE: ConditionKind = defineCondition({
  name: "backup_unreadable",
  severity: "warning",
  scope: "node",
  subjectsIn: "sys/storage/raft/snapshot-auto/status/",
  summary: "The node cannot read the newest backup, which is gone, is damaged, or would be lost with another machine.",
  remedy:
    "Choose a bucket, or a folder that all machines share and in which the server's user has the same number: " +
    "`strongroom write sys/storage/raft/snapshot-auto/config/SUBJECT path_prefix=FOLDER`. If only the file is at fault, the " +
    "next backup ends this.",
});
