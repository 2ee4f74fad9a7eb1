/**
 * Ends leases that have expired by the log time, on the leader. It finds them in the index of due leases and revokes them
 * in a lane for each outside connection. Nothing is loaded at the start.
 */
import type { Timers } from "@strongroom/runtime";
import { type Invalidation, type KeyedRow, mapKey } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { Lanes } from "../background/lanes.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { DUE_LEASES } from "./lease-keys.ts";
import type { LeaseMetrics } from "./lease-metrics.ts";
import type { DueLease, LeaseRevoker } from "./lease-revoker.ts";
import type { LeaseRows } from "./lease-rows.ts";

/** A lane that hangs leaves its leases due, and each search meets them again. */
const REMEMBERED_LEASES = 32_768;

export interface ExpiryWorkerParts {
  readonly rows: LeaseRows;
  readonly revoker: LeaseRevoker;
  readonly metrics: LeaseMetrics;
  readonly timers: Timers;
  /** The log time. */
  readonly nowMs: () => number;
}

interface PlacedLease extends DueLease {
  readonly id: string;
}

export class ExpiryWorker implements BackgroundTask {
  readonly name = "lease-expiry";
  readonly everyMs = 1000;
  readonly #parts: ExpiryWorkerParts;

  constructor(parts: ExpiryWorkerParts) {
    this.#parts = parts;
  }

  /** A lease was moved to those that are due now: it was revoked. */
  wakesOn(event: Invalidation): boolean {
    return DUE_LEASES.wakes(event, this.#parts.nowMs());
  }

  /** Runs until nothing is due except leases whose lane has failed for now. */
  async run(store: LeaderStore): Promise<void> {
    const { revoker, metrics, timers } = this.#parts;
    const waiting = new Map<string, PlacedLease>();
    const lanes = new Lanes<DueLease>(store, timers, (leases) => revoker.revoke(store, leases));
    const visit = async (page: readonly KeyedRow[]): Promise<void> => {
      const unqueued = page.filter(({ key }) => !lanes.has(mapKey(key)));
      for (const lease of await this.#place(store, unqueued, waiting)) {
        if (lanes.offer(lease.lane, lease.id, lease)) waiting.delete(lease.id);
        else if (waiting.size < REMEMBERED_LEASES) waiting.set(lease.id, lease);
      }
      metrics.queueLength.set(lanes.size);
    };
    try {
      await lanes.run(DUE_LEASES.search(store, visit));
    } finally {
      metrics.queueLength.set(0);
    }
  }

  #place(
    store: LeaderStore,
    page: readonly KeyedRow[],
    known: ReadonlyMap<string, PlacedLease>,
  ): Promise<readonly PlacedLease[]> {
    const { rows, revoker } = this.#parts;
    return store.readLocally((tx) =>
      page.map((row) => {
        const id = mapKey(row.key);
        const placed = known.get(id);
        if (placed !== undefined) return placed;
        const ref = rows.refOf(row);
        return { id, key: row.key, ref, lane: revoker.laneOf(tx, ref) };
      }),
    );
  }
}
