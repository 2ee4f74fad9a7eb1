/**
 * Runs a shipper for each schedule that archives the log, on the leader. Every node keeps the entries that wait, since it
 * may be the next leader.
 */
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { archiveOf } from "./archive-state.ts";
import { knowsTimelines } from "./divergence.ts";
import { KeptEntries, type KeptEntriesParts } from "./kept-entries.ts";
import type { Schedule } from "./schedules.ts";
import { Shipment, type ShipmentParts, type ShipmentPlan } from "./shipment.ts";

/** A stop or a seal follows a finish within this time. If it has failed, the node archives again. */
const FINISH_PAUSE_MS = 10_000;

export type LogArchiverParts = ShipmentParts & Pick<KeptEntriesParts, "cluster" | "process">;

export class LogArchiver {
  readonly #parts: LogArchiverParts;
  readonly #shipments = new Map<string, Shipment>();
  readonly #kept: KeptEntries;
  /** The monotonic time at which the pause ends. */
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(parts: LogArchiverParts) {
    this.#parts = parts;
    this.#kept = new KeptEntries({ ...parts, clock: parts.store.clock });
  }

  tick(tx: Transaction, all: ReadonlyMap<string, Schedule>, leader: LeaderStore | undefined): void {
    for (const [name, shipment] of this.#shipments) {
      if (!shipment.serves(this.#planOf(tx, name, all.get(name)))) shipment.stop();
      // A folder that hangs must not take one more thread of the process for each new shipper.
      if (shipment.hasEnded) this.#shipments.delete(name);
    }
    const archiving = [...all].filter(([, { logWindowSeconds }]) => logWindowSeconds);
    for (const [name, schedule] of archiving) {
      if (leader !== undefined) this.#ship(this.#planOf(tx, name, schedule), schedule, leader);
    }
    const shipped = [...this.#shipments.values()].map(({ neededAfter }) => neededAfter);
    if (archiving.length === 0) this.#kept.release();
    else if (leader === undefined) this.#kept.follow(tx.appliedIndex);
    else this.#kept.lead(tx.appliedIndex, shipped);
  }

  /** The node is sealed. */
  stop(): void {
    for (const shipment of this.#shipments.values()) shipment.stop();
    this.#kept.release();
  }

  /** Ships the rest and a last mark. Never rejects, and ends when the stores have answered. */
  async finish(ending: { readonly closes: boolean }): Promise<void> {
    this.#pausedUntilMs = this.#parts.store.clock.monotonicMs() + FINISH_PAUSE_MS;
    await Promise.all([...this.#shipments.values()].map((shipment) => shipment.finish(ending)));
  }

  #planOf(tx: Transaction, name: string, schedule: Schedule | undefined): ShipmentPlan | undefined {
    const { schedules } = this.#parts;
    const owner = schedules.ownerOf(tx, name);
    const start = schedule && archiveOf(schedule, owner)?.start;
    if (schedule === undefined || start === undefined) return undefined;
    const { destination } = schedule;
    return { name, owner, start, destination, record: schedules.timeline(tx), knowsTimelines: knowsTimelines(tx) };
  }

  #ship(plan: ShipmentPlan | undefined, { archive }: Schedule, leader: LeaderStore): void {
    if (plan === undefined || archive === undefined) return;
    if (leader.monotonicMs() < this.#pausedUntilMs) return;
    this.#shipments
      .getOrInsertComputed(plan.name, () => new Shipment(this.#parts, plan, leader))
      .report(archive, leader);
  }
}
