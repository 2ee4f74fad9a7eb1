/**
 * Ends leases that have expired by the log time, on the leader. It finds them in the index of due leases and revokes them
 * in a lane for each outside connection. Nothing is loaded at the start.
 */
import type { Timers } from "@strongroom/runtime";
import { type KeyedRow, mapKey, type Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { Lanes } from "../background/lanes.ts";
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

export function expiryWorker({ rows, revoker, metrics, timers, nowMs }: ExpiryWorkerParts): BackgroundTask {
  const place = (tx: Transaction, row: KeyedRow): PlacedLease => {
    const ref = rows.refOf(row);
    return { id: mapKey(row.key), key: row.key, ref, lane: revoker.laneOf(tx, ref) };
  };
  return {
    name: "lease-expiry",
    everyMs: 1000,
    /** A lease was moved to those that are due now: it was revoked. */
    wakesOn: (event) => DUE_LEASES.wakes(event, nowMs()),
    /** Runs until nothing is due except leases whose lane has failed for now. */
    async run(store) {
      const waiting = new Map<string, PlacedLease>();
      const lanes = new Lanes<DueLease>(store, timers, (leases) => revoker.revoke(store, leases));
      const visit = async (page: readonly KeyedRow[]): Promise<void> => {
        const unqueued = page.filter(({ key }) => !lanes.has(mapKey(key)));
        const placed = await store.readLocally((tx) =>
          unqueued.map((row) => waiting.get(mapKey(row.key)) ?? place(tx, row)),
        );
        for (const lease of placed) {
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
    },
  };
}
