/** What the cluster's state says of the nodes that have left it: when they were gone, and when they last wrote records. */
import { readAuditHeads } from "@strongroom/core/audit";
import { restoreTimes } from "@strongroom/core/backup";
import type { CoreServices } from "@strongroom/core/endpoint";
import { readSnapshot, removalTimes, UNKNOWN_MEMBER } from "@strongroom/storage";
import { findRestore } from "../common/restore-row.ts";

/** A node that is or was a member of this cluster, or of one with the same keys. */
export interface KnownNode {
  name: string | undefined;
  /** The last time at which it is known to have been a member. */
  memberMs: number;
  /** The last log time at which it is known to have been unsealed. */
  unsealedMs: number;
  removedMs: number | undefined;
}

export interface Departures {
  /** By id. It has the present members too, if they have written records. */
  readonly nodes: Map<string, KnownNode>;
  /** The times of the restores that the cluster descends from, the last one last. */
  readonly restoresMs: readonly number[];
  /** The ids of the clusters whose members have written records before the restored moment, or since the restore. */
  readonly clusterIds: ReadonlySet<string>;
}

export async function readDepartures(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
): Promise<Departures> {
  const { store, barrier } = services.dependencies;
  using snapshot = store.localSnapshot();
  const { heads, removals, restore, restores } = await readSnapshot(snapshot, async (tx) => ({
    heads: await readAuditHeads(tx, barrier),
    removals: await removalTimes(tx),
    restore: findRestore(services, tx),
    restores: restoreTimes(tx),
  }));
  const nodes = new Map<string, KnownNode>();
  const clusterIds = new Set<string>();
  for (const { member, node, time } of heads) {
    const [clusterId = "", id = ""] = member.split("/");
    clusterIds.add(clusterId);
    noteNode(nodes, id, { name: node, memberMs: Date.parse(time), unsealedMs: Date.parse(time) });
  }
  // An idle node can serve a request and die before its next head, which may be its first.
  for (const [id, removedMs] of removals) noteNode(nodes, String(id), { removedMs });
  if (restore === undefined) return { nodes, clusterIds, restoresMs: [] };
  // The heads end at the backup, but the former cluster went on serving.
  const { restoredMs } = restore.list;
  for (const id of restore.members ?? [])
    if (Number(id) !== UNKNOWN_MEMBER) noteNode(nodes, id, { name: restore.memberNames?.[id], memberMs: restoredMs });
  return { nodes, clusterIds, restoresMs: [...restores.filter((ms) => ms < restoredMs), restoredMs] };
}

/** Adds facts about a node. Of two times the later one counts. */
export function noteNode(nodes: Map<string, KnownNode>, id: string, facts: Partial<KnownNode>): void {
  const node = nodes.getOrInsert(id, { name: undefined, memberMs: 0, unsealedMs: 0, removedMs: undefined });
  node.name ??= facts.name;
  node.memberMs = Math.max(node.memberMs, facts.memberMs ?? 0);
  node.unsealedMs = Math.max(node.unsealedMs, facts.unsealedMs ?? 0);
  if (facts.removedMs !== undefined) node.removedMs = Math.max(node.removedMs ?? 0, facts.removedMs);
}
