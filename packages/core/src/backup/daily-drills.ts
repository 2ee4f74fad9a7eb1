/**
 * The leader's daily drill of each schedule: it replays each window from its first backup to its end, then restores the newest
 * moment, and decrypts every row of that. An unsealed node has the keyring, so it needs no shares, and proves nothing about them.
 */
import { parseBackupName, readArchive, resolveMoment, type TimelineWindow, wholeRuns } from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import { asError, type Logger } from "@strongroom/runtime";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { Drill } from "./drill.ts";
import { DRILL_LIMIT_MS, type DrillState, drillDueMs } from "./drill-state.ts";
import { Pace } from "./pace.ts";
import type { ReadBacks } from "./read-backs.ts";
import { type Schedule, type Schedules, storeAt } from "./schedules.ts";

const MAX_ERROR_LENGTH = 1024;

export interface DailyDrillsParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly backups: BackupHost;
  readonly schedules: Schedules;
  readonly readBacks: ReadBacks;
  readonly logger: Logger;
}

interface DrillRun {
  readonly name: string;
  readonly schedule: Schedule;
  readonly timeline: string;
  readonly windows: readonly TimelineWindow[];
  readonly leader: LeaderStore;
  readonly ended: AbortController;
}

export class DailyDrills {
  readonly #parts: DailyDrillsParts;
  /** A drill needs room for a copy of the state, so one runs at a time. */
  #running: DrillRun | undefined;

  constructor(parts: DailyDrillsParts) {
    this.#parts = parts;
  }

  tick(tx: Transaction, all: ReadonlyMap<string, Schedule>, leader: LeaderStore | undefined): void {
    const { schedules, readBacks } = this.#parts;
    if (this.#running !== undefined) {
      if (!this.#running.leader.isCurrent() || !this.#concerns(this.#running, all.get(this.#running.name))) this.stop();
      return;
    }
    for (const [name, schedule] of all) {
      const { verified, destination, logWindowSeconds } = schedule;
      if (leader === undefined || verified === undefined || leader.nowMs() < drillDueMs(schedule)) continue;
      const isOwn = parseBackupName(verified.file)?.owner === schedules.ownerOf(tx, name);
      const windows = logWindowSeconds ? readBacks.windows(name) : [];
      if (
        !isOwn ||
        windows === undefined ||
        storeAt(destination, this.#parts.backups).url(verified.file) !== verified.url
      )
        continue;
      this.#running = {
        name,
        schedule,
        windows,
        leader,
        timeline: schedules.timeline(tx).id,
        ended: new AbortController(),
      };
      void this.#run(this.#running).finally(() => {
        this.#running = undefined;
      });
      return;
    }
  }

  /** Abandons the running drill. That counts as no failure. */
  stop(): void {
    this.#running?.ended.abort();
  }

  /** Never rejects. */
  async #run(run: DrillRun): Promise<void> {
    const { store, logger } = this.#parts;
    const { name, leader, ended } = run;
    const startMs = Math.floor(leader.nowMs());
    const limit = new AbortController();
    const cancel = store.timers.after(DRILL_LIMIT_MS, () => limit.abort(new Error("the drill has taken too long")));
    const abandoned = AbortSignal.any([leader.signal, ended.signal]);
    try {
      await this.#record(run, (drill) => ({ ...drill, startMs, endMs: undefined }));
      const error = await this.#drill(run, AbortSignal.any([abandoned, limit.signal])).then(
        () => "",
        (thrown: unknown) => asError(limit.signal.reason ?? thrown).message.slice(0, MAX_ERROR_LENGTH),
      );
      if (abandoned.aborted) return;
      if (error === "") logger.info("a drill of the backups has passed", { schedule: name });
      else logger.warn("a drill of the backups has failed", { schedule: name, reason: error });
      await this.#record(run, (drill) => ({
        ...drill,
        ...(error === "" ? { passedMs: startMs, failures: 0 } : { failures: drill.failures + 1 }),
        endMs: Math.floor(leader.nowMs()),
        error,
      }));
    } catch (error) {
      logger.debug("a drill could not be recorded", { schedule: name, error: asError(error) });
    } finally {
      cancel();
    }
  }

  async #drill({ schedule, timeline, windows, leader }: DrillRun, signal: AbortSignal): Promise<void> {
    const { store, barrier, backups } = this.#parts;
    const pace = new Pace(store, signal);
    const resolve = async (request: { readonly untilMs?: number; readonly from?: string }) => {
      const archive = await readArchive(storeAt(schedule.destination, backups), backups.reader, signal);
      const nowMs = Math.max(leader.presentMs(), request.untilMs ?? 0);
      return { moment: await resolveMoment(archive, { ...request, timeline, nowMs }, signal), signal };
    };
    const rest = () => pace.step();
    for (const { toMs, backup } of wholeRuns(windows))
      await backups.drill(await resolve({ untilMs: toMs, from: backup }), { rest });
    const drill = new Drill(barrier);
    await backups.drill(await resolve({}), { rest, onRows: (rows) => drill.add(rows) });
    const { failed } = (await drill.report()).rows;
    if (failed > 0) throw new Error(`${failed} rows do not decrypt`);
  }

  #concerns({ schedule }: DrillRun, now: Schedule | undefined): now is Schedule {
    const urlOf = ({ destination }: Schedule): string => storeAt(destination, this.#parts.backups).url("");
    return now?.createdMs === schedule.createdMs && urlOf(now) === urlOf(schedule);
  }

  #record(run: DrillRun, change: (drill: DrillState) => DrillState): Promise<void> {
    const { schedules } = this.#parts;
    const { name, leader } = run;
    return leader.write((tx) => {
      const now = schedules.get(tx, name);
      if (!this.#concerns(run, now)) return;
      const firstMs = Math.floor(leader.nowMs());
      schedules.put(tx, name, {
        ...now,
        drill: change(now.drill ?? { firstMs, startMs: firstMs, failures: 0, error: "" }),
      });
    });
  }
}
