/** The timeline that a running cluster writes. */
import type { TimelineRecord } from "@strongroom/backup";
import { type Barrier, decodeClusterRecord } from "@strongroom/barrier";
import { toHex, toUuid } from "@strongroom/runtime";
import {
  CLUSTER_KEY,
  decodeHold,
  decodeRestores,
  decodeTimeline,
  HOLD_KEY,
  RESTORES_KEY,
  TIMELINE_KEY,
  type TimelineRow,
  type Transaction,
} from "@strongroom/storage";

/** Returns the row. Without one, the timeline has the cluster's id and no known parent. */
export function timelineRowOf(tx: Transaction, barrier: Barrier): TimelineRow {
  const clusterId = toUuid(barrier.clusterId);
  const row = decodeTimeline(tx.get(TIMELINE_KEY)?.value, clusterId);
  if (row !== undefined) return row;
  const ids = { id: clusterId, clusterId };
  const [hold, restores, cluster] = [HOLD_KEY, RESTORES_KEY, CLUSTER_KEY].map((key) => tx.peek(key)?.value);
  // Release 0.7.0 has recorded only the times of its restores.
  if (hold !== undefined) return { ...ids, role: "copy", sinceMs: decodeHold(hold).restoredMs };
  const restore = restores && decodeRestores(restores).at(-1);
  if (restore !== undefined) return { ...ids, role: "successor", sinceMs: restore.restoredMs };
  return { ...ids, role: "original", sinceMs: cluster === undefined ? 0 : decodeClusterRecord(cluster).createdMs };
}

export function recordOf({ id, clusterId, role, sinceMs, parent }: TimelineRow, barrier: Barrier): TimelineRecord {
  return { id, clusterId, role, sinceMs, parent, barrierId: toHex(barrier.barrierId) };
}
