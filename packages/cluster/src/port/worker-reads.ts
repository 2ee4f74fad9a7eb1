/** The linearizable reads of one worker: by the node's read lease if it has one, and otherwise by a read index. */
import type { Clock } from "@strongroom/runtime";
import { type LeasedState, type SnapshotReader, UnavailableError, type WaitOptions } from "@strongroom/storage";
import type { LeaderContact } from "./cluster-status.ts";
import { noLeader } from "./commit-errors.ts";
import type { Limit } from "./limited-wait.ts";
import { PendingReads } from "./pending-reads.ts";
import type { SharedReadLease } from "./shared-read-lease.ts";
import type { SnapshotShelf } from "./snapshot-shelf.ts";
import type { WorkerPort } from "./worker-port.ts";

interface WorkerReadsParts {
  readonly port: WorkerPort;
  readonly clock: Clock;
  readonly shelf: SnapshotShelf;
  readonly lease: SharedReadLease;
  readonly limit: Limit;
}

export class WorkerReads {
  /** The reads that wait for a read index. */
  readonly pending: PendingReads = new PendingReads();
  contact: LeaderContact = "ok";
  readonly #parts: WorkerReadsParts;

  constructor(parts: WorkerReadsParts) {
    this.#parts = parts;
  }

  /** Returns a linearizable state, or one that has reached `enoughIndex` if that comes first. */
  snapshot(options: WaitOptions, enoughIndex?: number): Promise<SnapshotReader> {
    const { port, shelf, lease, limit } = this.#parts;
    return new Promise((resolve, reject) => {
      const leased = enoughIndex === undefined && lease.isSet ? this.#leasedSnapshot(options) : undefined;
      if (leased !== undefined) return resolve(leased);
      let cancelShelf: (() => void) | undefined;
      const end = limit(options, reject, () => {
        cancelShelf?.();
        return new UnavailableError(
          "no leader confirmed the read within its deadline; try again, or check the cluster's status",
        );
      });
      if (end === undefined) return;
      const failed = (error: Error) => {
        if (!end.close()) return;
        cancelShelf?.();
        reject(error);
      };
      if (this.contact !== "ok") return failed(noLeader(this.contact));
      let awaitedIndex = Number.POSITIVE_INFINITY;
      const awaitIndex = (index: number) => {
        if (!end.isOpen() || index >= awaitedIndex) return;
        awaitedIndex = index;
        cancelShelf?.();
        cancelShelf = shelf.whenAt(index, (snapshot) => {
          if (end.close()) resolve(snapshot);
          else snapshot.release();
        });
      };
      if (enoughIndex !== undefined) {
        awaitIndex(enoughIndex);
        if (!end.isOpen()) return;
      }
      // The entry at that index may be truncated, and no other may take its place. So a read index runs beside the wait.
      this.pending.add({ isFallback: enoughIndex !== undefined, confirmed: awaitIndex, failed });
      port.schedule();
    });
  }

  /** Implements `ReplicatedStore.leasedState`. */
  leasedState(options: WaitOptions): LeasedState | undefined {
    if (!this.#mayUseLease(options)) return undefined;
    const { shelf, lease, clock } = this.#parts;
    const snapshot = shelf.take();
    const pending = lease.pendingWrites(snapshot.appliedIndex, clock);
    if (pending === undefined) {
      snapshot.release();
      return undefined;
    }
    let isDelayed = false;
    const stateAt = (index: number): Promise<SnapshotReader> => {
      if (!isDelayed) lease.countDelayedRead();
      isDelayed = true;
      return this.snapshot(options, index);
    };
    return { snapshot, pending, stateAt };
  }

  /** The newest snapshot, if the node's read lease proves that it is current. */
  #leasedSnapshot(options: WaitOptions): SnapshotReader | undefined {
    if (!this.#mayUseLease(options)) return undefined;
    const { shelf, lease, clock } = this.#parts;
    const snapshot = shelf.take();
    if (lease.admits(snapshot.appliedIndex, clock)) return snapshot;
    snapshot.release();
    return undefined;
  }

  #mayUseLease({ signal }: WaitOptions): boolean {
    return this.contact === "ok" && !this.#parts.port.isClosed && signal?.aborted !== true;
  }
}
