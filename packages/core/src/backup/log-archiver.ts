/**
 * Runs a shipper for each schedule that archives the log, on the leader, and records in the schedule's row when one is
 * behind or has lost entries. Every node keeps the entries that wait, since it may be the next leader.
 */
import { LogShipper, segmentFolder } from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import { asError, type Logger } from "@strongroom/runtime";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { type ArchiveState, archiveDueMs, archiveOf, hasOpenGap, positionOf, recordedEndMs } from "./archive-state.ts";
import { KeptEntries, type KeptEntriesParts } from "./kept-entries.ts";
import { type Schedule, type Schedules, storeAt } from "./schedules.ts";

/** Twice the time within which a write is archived. */
const BEHIND_MS = 10_000;
const MAX_ERROR_LENGTH = 1024;

export interface LogArchiverParts extends Pick<KeptEntriesParts, "cluster" | "process"> {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly backups: BackupHost;
  readonly schedules: Schedules;
  readonly logger: Logger;
}

export class LogArchiver {
  readonly #parts: LogArchiverParts;
  readonly #shipments = new Map<string, Shipment>();
  readonly #kept: KeptEntries;

  constructor(parts: LogArchiverParts) {
    this.#parts = parts;
    this.#kept = new KeptEntries({ ...parts, clock: parts.store.clock });
  }

  tick(tx: Transaction, all: ReadonlyMap<string, Schedule>, leader: LeaderStore | undefined): void {
    for (const [name, shipment] of this.#shipments) {
      if (!shipment.serves(all.get(name))) shipment.stop();
      // A folder that hangs must not take one more thread of the process for each new shipper.
      if (shipment.hasEnded) this.#shipments.delete(name);
    }
    const archiving = [...all].filter(([, { logWindowSeconds }]) => logWindowSeconds);
    for (const [name, schedule] of archiving) if (leader !== undefined) this.#ship(name, schedule, leader);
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

  #ship(name: string, schedule: Schedule, leader: LeaderStore): void {
    const archive = archiveOf(schedule, this.#parts.schedules.ownerOf(name));
    if (archive?.start === undefined) return;
    const options = { name, schedule, leader, start: archive.start };
    this.#shipments.getOrInsertComputed(name, () => new Shipment(this.#parts, options)).report(archive, leader);
  }
}

interface ShipmentOptions {
  readonly name: string;
  readonly schedule: Schedule;
  readonly start: NonNullable<ArchiveState["start"]>;
  readonly leader: LeaderStore;
}

/** The shipper of one schedule, for one term, one start and one destination. */
class Shipment {
  hasEnded = false;
  readonly #parts: LogArchiverParts;
  readonly #options: ShipmentOptions;
  readonly #shipper: LogShipper;
  readonly #stopped = new AbortController();
  #isRecording = false;

  constructor(parts: LogArchiverParts, options: ShipmentOptions) {
    const { store, barrier, backups, schedules } = parts;
    const { name, schedule, start } = options;
    this.#parts = parts;
    this.#options = options;
    this.#shipper = new LogShipper(
      { clusterId: Uint8Array.from(barrier.clusterId), start: positionOf(start) },
      {
        folder: segmentFolder(storeAt(schedule.destination, backups), schedules.ownerOf(name)),
        log: backups.log,
        timers: store.timers,
        nowMs: () => Math.floor(store.logTimeMs()),
      },
    );
    void this.#run();
  }

  get neededAfter(): number {
    return (this.#shipper.position ?? this.#options.start).index;
  }

  serves(now: Schedule | undefined): boolean {
    const { schedule, leader } = this.#options;
    return (
      leader.isCurrent() &&
      this.#hasStart(now) &&
      JSON.stringify(now?.destination) === JSON.stringify(schedule.destination)
    );
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Writes the row only when the archive falls behind, when the reason becomes known, and when it has caught up. */
  report({ behind }: ArchiveState, leader: LeaderStore): void {
    const { waitingSinceMs, error = "" } = this.#shipper;
    if (this.#isRecording) return;
    if (waitingSinceMs !== undefined && leader.nowMs() - waitingSinceMs > BEHIND_MS) {
      if (behind !== undefined && (behind.error !== "" || error === "")) return;
      void this.#record(leader, (archive, now) => {
        const sinceMs = archive.behind?.sinceMs ?? waitingSinceMs;
        const found = { sinceMs, archivedMs: this.#archivedMs(now), error: error.slice(0, MAX_ERROR_LENGTH) };
        return { archive: { ...archive, behind: found } };
      });
    } else if (behind !== undefined && this.#shipper.hasCaughtUp) {
      void this.#record(leader, (archive) => ({ archive: { ...archive, behind: undefined } }));
    }
  }

  async #run(): Promise<void> {
    const { name, leader } = this.#options;
    const unsubscribe = this.#parts.store.onInvalidation(() => this.#shipper.notify());
    const outcome = await this.#shipper.run(AbortSignal.any([leader.signal, this.#stopped.signal]));
    unsubscribe();
    if (outcome === "lost") {
      this.#parts.logger.warn("the log no longer has the entries that the archive needs; a backup is due", {
        schedule: name,
      });
      await this.#record(leader, (archive, now) => this.#withGap(archive, now));
    }
    this.hasEnded = true;
  }

  #withGap(before: ArchiveState, now: Schedule): Partial<Schedule> {
    const opens = before.fromMs !== undefined && !hasOpenGap(before);
    const gap = opens ? { fromMs: this.#archivedMs(now) } : before.gap;
    const archive = { ...before, start: undefined, behind: undefined, gap };
    const dueMs = archiveDueMs({ ...now, archive }, Math.floor(this.#options.leader.nowMs()));
    return { archive, dueMs: Math.min(now.dueMs, dueMs) };
  }

  /** Returns the archive's end if this shipper has found it. A new leader may know only what the row says. */
  #archivedMs(schedule: Schedule): number {
    const { start } = this.#options;
    const { position } = this.#shipper;
    const hasFoundEnd = position !== undefined && position.index > start.index;
    return hasFoundEnd ? position.logTimeMs : recordedEndMs(schedule, start);
  }

  #hasStart(now: Schedule | undefined): boolean {
    return now?.archive?.start?.index === this.#options.start.index;
  }

  /** Never rejects. After a failure, the next tick or the next shipper finds the same. */
  async #record(
    leader: LeaderStore,
    changes: (archive: ArchiveState, now: Schedule) => Partial<Schedule>,
  ): Promise<void> {
    const { schedules, logger } = this.#parts;
    const { name } = this.#options;
    this.#isRecording = true;
    try {
      await leader.write((tx) => {
        const now = schedules.get(tx, name);
        if (now?.archive && this.#hasStart(now)) schedules.put(tx, name, { ...now, ...changes(now.archive, now) });
      });
    } catch (error) {
      logger.debug("the state of an archive could not be recorded", { schedule: name, error: asError(error) });
    } finally {
      this.#isRecording = false;
    }
  }
}
