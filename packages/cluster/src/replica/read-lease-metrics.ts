/** Metrics of read leases: whether they are on, what they save this node, and what they cost the leader's writes. */
import type { Counter, Gauge, Metrics } from "@strongroom/runtime";
import type { ClusterStatus } from "../port/cluster-status.ts";

export class ReadLeaseMetrics {
  readonly #enabled: Gauge;
  readonly #held: Gauge;
  readonly #reads: Counter;
  readonly #delayedReads: Counter;
  readonly #waits: Counter;
  #counted = { reads: 0, delayedReads: 0, waitedOut: 0 };

  constructor(metrics: Metrics) {
    this.#enabled = metrics.gauge("strongroom_read_leases_enabled", "1 while the cluster has read leases on, else 0.");
    this.#held = metrics.gauge("strongroom_read_lease_held", "1 while this node holds a read lease, else 0.");
    this.#reads = metrics.counter("strongroom_read_lease_reads", "Reads that this node answered by its read lease.");
    this.#delayedReads = metrics.counter(
      "strongroom_read_lease_delayed_reads",
      "Reads by this node's read lease that first waited for a write in flight.",
    );
    this.#waits = metrics.counter(
      "strongroom_read_lease_waits",
      "Times that this leader could commit only after a read lease had ended.",
    );
  }

  look({ nodeId, readLeases }: ClusterStatus): void {
    if (readLeases === undefined) return;
    this.#enabled.set(readLeases.enabled ? 1 : 0);
    this.#held.set(readLeases.holders.includes(nodeId) ? 1 : 0);
    this.#reads.add(readLeases.reads - this.#counted.reads);
    this.#delayedReads.add(readLeases.delayedReads - this.#counted.delayedReads);
    this.#waits.add(readLeases.waitedOut - this.#counted.waitedOut);
    this.#counted = readLeases;
  }
}
