/** Copies a node's audit records to the stores of the backup schedules. It runs in one worker, and no request waits for it. */
import { asError, type Cancel, type Metrics, type NodeCondition } from "@strongroom/runtime";
import { AUDIT_ARCHIVE_BEHIND } from "../audit-conditions.ts";
import type { ClusterState } from "./archiving-cluster.ts";
import type { ArchiveStore } from "./objects.ts";
import { Shipment, type ShipmentParts } from "./shipment.ts";

interface AuditArchiverParts extends ShipmentParts {
  readonly metrics: Metrics;
}

/** The first mark after an unseal takes back the closing one, so a sealed node looks often. */
const LOOK_MS = { unsealed: 1000, sealed: 100 } as const;
/** The requests that a seal has interrupted are recorded by then. */
const SEALED_MS = 5000;

export class AuditArchiver {
  readonly #parts: AuditArchiverParts;
  readonly #behind: NodeCondition;
  readonly #shipments = new Map<ArchiveStore, Shipment>();
  #cancel: Cancel = () => {};
  #unsealedMs = 0;
  #closing: Promise<unknown> = Promise.resolve();

  constructor(parts: AuditArchiverParts) {
    this.#parts = parts;
    this.#behind = parts.metrics.condition(AUDIT_ARCHIVE_BEHIND, parts.clock);
    this.#behind.clear();
  }

  /** The last time of which only the archive has this node's records, or 0. */
  get setBackMs(): number {
    return Math.max(0, ...this.#shipments.values().map(({ setBackMs }) => setBackMs));
  }

  /** Follows the schedules from now on, and starts the passes that are due. */
  look(): void {
    const { cluster, clock, timers, logger } = this.#parts;
    this.#cancel();
    let intervalMs: number = LOOK_MS.unsealed;
    try {
      const state = cluster.state();
      if (state !== undefined) this.#follow(state);
      else {
        intervalMs = LOOK_MS.sealed;
        if (clock.monotonicMs() - this.#unsealedMs > SEALED_MS) this.#closeAll();
      }
    } catch (error) {
      // Another thread can seal the node at any moment.
      logger.debug("the stores of the audit archive could not be looked up", { error: asError(error) });
    }
    this.#cancel = timers.after(intervalMs, () => this.look());
  }

  /** Archives what the node has now, in the stores that have worked so far. Never rejects. */
  async flush(): Promise<void> {
    this.look();
    await Promise.all(this.#shipments.values().map((shipment) => shipment.flush()));
  }

  /** Archives the rest with a closing mark, within a few seconds after `lastRecord` has resolved. Never rejects. */
  async close(lastRecord?: Promise<void>): Promise<void> {
    this.look();
    this.#cancel();
    if (this.#shipments.size > 0) await lastRecord;
    this.#closeAll();
    await this.#closing;
  }

  #follow(state: ClusterState): void {
    this.#unsealedMs = this.#parts.clock.monotonicMs();
    for (const [store, shipment] of this.#shipments) {
      if (state.stores.some((each) => each.store === store)) continue;
      // A test copy has left the original's history. An open series would be a gap in the searches of every successor.
      if (state.isTestCopy) this.#close(store, shipment);
      else {
        shipment.stop();
        if (!shipment.isBusy) this.#shipments.delete(store);
      }
    }
    const behind = state.stores.flatMap(({ schedule, store, takesRecords }) => {
      const shipment = this.#shipments.getOrInsertComputed(store, () => new Shipment(this.#parts, store));
      shipment.look(state, takesRecords);
      return shipment.isBehind
        ? { name: schedule, detail: shipment.error || "the store is slow, or does not answer" }
        : [];
    });
    this.#behind.set(behind);
  }

  #closeAll(): void {
    if (this.#shipments.size === 0) return;
    for (const [store, shipment] of this.#shipments) this.#close(store, shipment);
    this.#behind.set([]);
  }

  #close(store: ArchiveStore, shipment: Shipment): void {
    this.#closing = Promise.all([this.#closing, shipment.close()]);
    this.#shipments.delete(store);
  }
}
