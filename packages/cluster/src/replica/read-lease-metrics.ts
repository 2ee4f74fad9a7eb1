/** Metrics of read leases: whether they are on, what they save this node, and what they cost the leader's writes. */
import type { Metrics } from "@strongroom/runtime";
import type { ClusterStatus } from "../port/cluster-status.ts";

/** Returns the function that updates them. */
export function readLeaseMetrics(metrics: Metrics): (status: ClusterStatus) => void {
  const enabled = metrics.gauge("strongroom_read_leases_enabled", "1 while the cluster has read leases on, else 0.");
  const held = metrics.gauge("strongroom_read_lease_held", "1 while this node holds a read lease, else 0.");
  const reads = metrics.counter("strongroom_read_lease_reads", "Reads that this node answered by its read lease.");
  const delayedReads = metrics.counter(
    "strongroom_read_lease_delayed_reads",
    "Reads by this node's read lease that first waited for a write in flight.",
  );
  const waits = metrics.counter(
    "strongroom_read_lease_waits",
    "Times that this leader could commit only after a read lease had ended.",
  );
  let counted = { reads: 0, delayedReads: 0, waitedOut: 0 };
  return ({ nodeId, readLeases }) => {
    enabled.set(readLeases.enabled ? 1 : 0);
    held.set(readLeases.holders.includes(nodeId) ? 1 : 0);
    reads.add(readLeases.reads - counted.reads);
    delayedReads.add(readLeases.delayedReads - counted.delayedReads);
    waits.add(readLeases.waitedOut - counted.waitedOut);
    counted = readLeases;
  };
}
