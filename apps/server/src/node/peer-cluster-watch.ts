/** Finds nodes of `retry_join` that belong to another cluster than this node. */
import { type Clock, type Metrics, type NodeCondition, PeriodicDuty, type Timers } from "@strongroom/runtime";
import { PEER_OF_OTHER_CLUSTER } from "./admission-conditions.ts";
import { askPeers, type PeerList } from "./initialised-peer.ts";

interface PeerClusterWatchParts {
  readonly settings: PeerList;
  /** Returns the ID of this node's cluster, if it has one. */
  readonly clusterId: () => Promise<string | undefined>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly metrics: Metrics;
}

const INTERVAL_MS = 60_000;
/** The interval while the node has no cluster, or a peer has another one. */
const SOON_MS = 3_000;

export class PeerClusterWatch extends PeriodicDuty {
  readonly #parts: PeerClusterWatchParts;
  readonly #condition: NodeCondition;
  /** Maps the peers of the last pass that had another cluster to its ID. */
  #strangers: ReadonlyMap<string, string> = new Map();

  constructor(parts: PeerClusterWatchParts) {
    super({ intervalMs: INTERVAL_MS, timers: parts.timers });
    this.#parts = parts;
    this.#condition = parts.metrics.condition(PEER_OF_OTHER_CLUSTER, parts.clock);
  }

  protected override async pass(): Promise<void> {
    const own = await this.#parts.clusterId();
    if (own === undefined) return this.lookIn(SOON_MS);
    const answers = await askPeers(this.#parts.settings, "sys/seal-status", this.signal);
    const before = this.#strangers;
    this.#strangers = new Map(
      answers.flatMap(({ address, json }) => {
        // A sealed node does not name its cluster.
        const id = json?.["cluster_id"] ?? (json?.["initialized"] === true ? before.get(address) : undefined);
        return typeof id === "string" && id !== own ? [[address, id.slice(0, 64)] as const] : [];
      }),
    );
    // A restore changes the ID on one member after the other, so a single sighting proves nothing.
    const confirmed = [...this.#strangers].filter(([address]) => before.has(address));
    this.#condition.set(
      confirmed.map(([name, id]) => ({ name, detail: `its cluster is ${id}, and this node's is ${own}` })),
    );
    if (confirmed.length < this.#strangers.size) this.#condition.doubt("a peer has just named another cluster");
    if (this.#strangers.size > 0) this.lookIn(SOON_MS);
  }

  protected override failed(error: Error): void {
    this.#condition.doubt(error.message);
    this.lookIn(SOON_MS);
  }
}
