/** Each member looks at the newest backups, and raises these with what it finds. The cluster's conditions follow from all findings. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const BACKUP_UNREADABLE: ConditionKind = defineCondition({
  name: "backup_unreadable",
  severity: "critical",
  scope: "cluster",
  summary: "No backup is known to open: no member can read a schedule's newest one, or its first one has failed.",
  remedy:
    "Repair the store, or correct the schedule. Then take a backup with `strongroom operator raft snapshot take SUBJECT`, " +
    "unless the leader has replaced the file by itself.",
});

export const BACKUP_SHARES_DISK: ConditionKind = defineCondition({
  name: "backup_shares_disk",
  severity: "warning",
  scope: "cluster",
  summary:
    "Backups would be lost with the data: they lie on the members' data disks, or only some members can read them.",
  remedy:
    "Choose a bucket, or a folder on another disk. In one that the machines share, the server's user needs the same number: " +
    "`strongroom write sys/storage/raft/snapshot-auto/config/SUBJECT path_prefix=FOLDER`. Under systemd, the unit's " +
    "ReadWritePaths must name the folder.",
});
