/** The conditions of a node that is not, or must not become, part of the cluster that it names. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const NOT_ADMITTED: ConditionKind = defineCondition({
  name: "not_admitted",
  severity: "critical",
  scope: "node",
  summary: "This node must join an existing cluster, and has not been admitted yet.",
  remedy:
    "If its disk is not mounted, mount it and restart the node. On a machine from setup, run `sudo strongroom setup -join` with a line from `strongroom setup join-line`. Elsewhere, write a join token into the node's join_file; a member creates one with `strongroom operator raft join-token -field=token`. With retry_join, give the node the seal of the cluster and the CA of its listeners, and restart it. Do not initialise it.",
  isPublic: true,
  supersedes: ["not_initialized", "sealed"],
});

export const RESTORING_BACKUP: ConditionKind = defineCondition({
  name: "restoring_backup",
  severity: "warning",
  scope: "node",
  summary: "This node is restoring a backup, and serves nothing until that has ended.",
  remedy: "Wait. If the restore does not advance, check the source that the restore block names.",
  isPublic: true,
});

export const PEER_OF_OTHER_CLUSTER: ConditionKind = defineCondition({
  name: "peer_of_other_cluster",
  severity: "critical",
  scope: "node",
  summary: "A node that retry_join names belongs to another cluster, so clients may be writing to two clusters.",
  remedy:
    "Stop the node of the wrong cluster, and take it out of the load balancer. It can join once its data directory is empty. If two clusters are intended, remove it from retry_join and restart this node.",
});
