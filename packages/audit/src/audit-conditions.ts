/** The conditions of a node's audit streams and devices. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const AUDIT_UNAVAILABLE: ConditionKind = defineCondition({
  name: "audit_unavailable",
  severity: "critical",
  scope: "node",
  summary: "The node cannot write its audit records, so it refuses all requests.",
  remedy: "Free space on the disk of the audit directory, or repair that disk. The node then continues by itself.",
  isPublic: true,
});

export const AUDIT_DEVICE_FAILING: ConditionKind = defineCondition({
  name: "audit_device_failing",
  severity: "critical",
  scope: "node",
  summary: "An audit device accepts no records from this node.",
  remedy:
    "Repair the device, and the node delivers what it has missed. To give it up, run `strongroom audit disable SUBJECT`.",
});

export const AUDIT_DEVICE_SHARES_DISK: ConditionKind = defineCondition({
  name: "audit_device_shares_disk",
  severity: "warning",
  scope: "node",
  summary: "The file of an audit device is on the node's own disk, which has little room left.",
  remedy:
    "Move old files of the device away, or enlarge the disk. Better, enable a device on another disk, and run `strongroom audit disable SUBJECT`.",
});

export const AUDIT_DEVICE_PAUSED: ConditionKind = defineCondition({
  name: "audit_device_paused",
  severity: "critical",
  scope: "node",
  summary: "An audit device has paused, because its file would take the space that the node keeps free.",
  remedy:
    "Move the device's file to another disk, or free other space. The device then gets the records that it has missed.",
});

export const AUDIT_DELETED_EARLY: ConditionKind = defineCondition({
  name: "audit_deleted_early",
  severity: "warning",
  scope: "node",
  summary:
    "The node deletes its oldest audit records before their retention ends, because the disk has no room for them.",
  remedy:
    "Free space on the disk of the audit directory, or enlarge it. Otherwise lower retention_size in audit_stream.",
});

export const AUDIT_HISTORY_SHORT: ConditionKind = defineCondition({
  name: "audit_history_short",
  severity: "warning",
  scope: "node",
  summary:
    "The node's audit records have reached their size limit, so searches and offboardings see fewer days than configured.",
  remedy:
    "Raise retention_size in audit_stream, and restart the node. To accept the shorter history, lower retention_age.",
});

export const AUDIT_RECORDS_DROPPED: ConditionKind = defineCondition({
  name: "audit_records_dropped",
  severity: "critical",
  scope: "node",
  summary: "The node has deleted audit records that a device had not received.",
  remedy:
    "Repair the device, or free space for it. It then gets the remaining records, and a list of the lost ones. To give it up, run `strongroom audit disable SUBJECT`.",
});

export const AUDIT_ARCHIVE_BEHIND: ConditionKind = defineCondition({
  name: "audit_archive_behind",
  severity: "warning",
  scope: "node",
  summary:
    "This node's audit records do not reach the store of a backup schedule, so they would be lost with the node.",
  remedy: "Repair the store, or this node's access to it. The node then archives what it has missed.",
});

/** The kinds that a node can judge only after it has tried its devices. */
export const DEVICE_CONDITIONS: readonly ConditionKind[] = [
  AUDIT_DEVICE_FAILING,
  AUDIT_DEVICE_PAUSED,
  AUDIT_DEVICE_SHARES_DISK,
  AUDIT_RECORDS_DROPPED,
];
