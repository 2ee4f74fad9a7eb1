/** The conditions of the disk of a node's data directory. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const DISK_LOW: ConditionKind = defineCondition({
  name: "disk_low",
  severity: "critical",
  scope: "node",
  summary: "The disk is nearly full, and the cluster refuses to store more unless a majority has room.",
  remedy:
    'Free space on the disk of the data directory, or enlarge it. The node needs half as much again as min_free_bytes. On Kubernetes, see "Enlarge the volumes" in the manual.',
});

export const DISK_FULL: ConditionKind = defineCondition({
  name: "disk_full",
  severity: "critical",
  scope: "node",
  summary: "The disk is full, so the node serves nothing and does not vote.",
  remedy:
    'Free space on the disk, or enlarge it. The node then continues by itself, with all acknowledged writes. Delete nothing in the data directory. On Kubernetes, see "Enlarge the volumes" in the manual.',
  isPublic: true,
});
