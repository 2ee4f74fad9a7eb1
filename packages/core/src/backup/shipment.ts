/** Runs the shipper of one schedule, and records in the schedule's row when it is behind or has lost entries. */
import { LogShipper, type TimelineRecord } from "@strongroom/backup";
import { asError, type Entropy, type Logger } from "@strongroom/runtime";
import type { ReplicatedStore } from "@strongroom/storage";
import { LeaderStore } from "../background/leader-store.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { type ArchiveState, archiveDueMs, hasOpenGap, positionOf, recordedEndMs } from "./archive-state.ts";
import { beginTimeline, confirmLeadership } from "./divergence.ts";
import { type Destination, type Schedule, type Schedules, storeAt } from "./schedules.ts";

/** Twice the time within which a write is archived. */
const BEHIND_MS = 10_000;
const MAX_ERROR_LENGTH = 1024;

export interface ShipmentParts {
  readonly store: ReplicatedStore;
  readonly backups: BackupHost;
  readonly schedules: Schedules;
  readonly entropy: Entropy;
  readonly logger: Logger;
}

/** A change of any member needs a new shipment. */
export interface ShipmentPlan {
  readonly name: string;
  readonly destination: Destination;
  readonly record: TimelineRecord;
  readonly owner: string;
  readonly start: NonNullable<ArchiveState["start"]>;
  readonly knowsTimelines: boolean;
}

/** The shipper of one schedule, for one term and one plan. */
export class Shipment {
  hasEnded = false;
  readonly #parts: ShipmentParts;
  readonly #plan: ShipmentPlan;
  readonly #leader: LeaderStore;
  readonly #shipper: LogShipper;
  readonly #stopped = new AbortController();
  readonly #running: Promise<void>;
  #isRecording = false;

  constructor(parts: ShipmentParts, plan: ShipmentPlan, { raftTerm }: LeaderStore) {
    const { store, backups } = parts;
    const { record, owner, start, destination, knowsTimelines } = plan;
    // It outlives the other background work, whose last writes it ships at a stop.
    const leader = new LeaderStore(store, this.#stopped.signal, raftTerm);
    this.#parts = parts;
    this.#plan = plan;
    this.#leader = leader;
    this.#shipper = new LogShipper(
      { record, owner, start: positionOf(start), embedsMarks: knowsTimelines },
      {
        store: storeAt(destination, backups),
        log: backups.log,
        timers: store.timers,
        clock: () => ({
          logMs: Math.floor(store.logTimeMs()),
          wallMs: Math.floor(store.presentMs()),
          monotonicMs: store.clock.monotonicMs(),
        }),
        confirm: () => confirmLeadership(leader),
      },
    );
    this.#running = this.#run();
  }

  get neededAfter(): number {
    return (this.#shipper.position ?? this.#plan.start).index;
  }

  serves(plan: ShipmentPlan | undefined): boolean {
    return this.#leader.isCurrent() && JSON.stringify(plan) === JSON.stringify(this.#plan);
  }

  stop(): void {
    this.#stopped.abort();
  }

  finish(ending: { readonly closes: boolean }): Promise<void> {
    this.#shipper.finish(ending);
    return this.#running;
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
    const { store, logger } = this.#parts;
    const { name, record, knowsTimelines } = this.#plan;
    const unsubscribe = store.onInvalidation(() => this.#shipper.notify());
    const end = await this.#shipper.run(this.#stopped.signal);
    unsubscribe();
    if (end.kind === "diverged" && knowsTimelines) {
      // After a failure, the next shipper finds the same.
      await beginTimeline(this.#parts, this.#leader, { from: record, branch: end.branch }).catch((error: unknown) =>
        logger.debug("a new timeline could not be begun", { schedule: name, error: asError(error) }),
      );
    } else if (end.kind !== "stopped") {
      logger.warn("the log no longer has the entries that the archive needs; a backup is due", { schedule: name });
      await this.#record(this.#leader, (archive, now) => this.#withGap(archive, now));
    }
    this.hasEnded = true;
  }

  #withGap(before: ArchiveState, now: Schedule): Partial<Schedule> {
    const opens = before.fromMs !== undefined && !hasOpenGap(before);
    const gap = opens ? { fromMs: this.#archivedMs(now) } : before.gap;
    const archive = { ...before, start: undefined, behind: undefined, gap };
    const dueMs = archiveDueMs({ ...now, archive }, Math.floor(this.#leader.nowMs()));
    return { archive, dueMs: Math.min(now.dueMs, dueMs) };
  }

  /** Returns the archive's end if this shipper has found it. A new leader may know only what the row says. */
  #archivedMs(schedule: Schedule): number {
    const { start } = this.#plan;
    const { position } = this.#shipper;
    const hasFoundEnd = position !== undefined && position.index > start.index;
    return hasFoundEnd ? position.logTimeMs : recordedEndMs(schedule, start);
  }

  #hasStart(now: Schedule | undefined): boolean {
    return now?.archive?.start?.index === this.#plan.start.index;
  }

  /** Never rejects. After a failure, the next tick or the next shipper finds the same. */
  async #record(
    leader: LeaderStore,
    changes: (archive: ArchiveState, now: Schedule) => Partial<Schedule>,
  ): Promise<void> {
    const { schedules, logger } = this.#parts;
    const { name } = this.#plan;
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
