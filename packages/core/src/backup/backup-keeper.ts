/** The duties of every node, leading or not: it watches the backups, and removes snapshots that were unloaded. The leader also archives, reads back and drills. */
import type { Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { readLocally } from "../common/read-locally.ts";
import { archiveOf, behindSinceMs, removalErrorOf } from "./archive-state.ts";
import { type BackupMetrics, backupMetrics } from "./backup-metrics.ts";
import { BackupWatch, type BackupWatchParts } from "./backup-watch.ts";
import { DailyDrills, type DailyDrillsParts } from "./daily-drills.ts";
import { drillAgeSeconds } from "./drill-state.ts";
import type { LoadedSnapshots } from "./loaded-snapshots.ts";
import { LogArchiver, type LogArchiverParts } from "./log-archiver.ts";
import { newestSpanMs } from "./read-backs.ts";
import { ageSeconds, type Schedule } from "./schedules.ts";

const SWEEP_EVERY_MS = 60_000;

interface BackupKeeperParts extends BackupWatchParts, DailyDrillsParts, LogArchiverParts {
  readonly loaded: LoadedSnapshots;
}

export class BackupKeeper implements BackgroundTask {
  readonly name = "backup-keeper";
  readonly everyMs = 1000;
  readonly #parts: BackupKeeperParts;
  readonly #reported = new Map<string, BackupMetrics>();
  readonly #watch: BackupWatch;
  readonly #archiver: LogArchiver;
  readonly #drills: DailyDrills;
  #sweepAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: BackupKeeperParts) {
    this.#parts = parts;
    this.#watch = new BackupWatch(parts);
    this.#archiver = new LogArchiver(parts);
    this.#drills = new DailyDrills(parts);
  }

  async run(leader: LeaderStore): Promise<void> {
    this.standBy(leader);
  }

  standBy(leader?: LeaderStore): void {
    const { store, barrier, backups } = this.#parts;
    if (barrier.sealed) {
      this.#reportOnly([]);
      backups.folders?.keep([]);
      this.close();
      this.#watch.pause();
      return;
    }
    readLocally(store, (tx) => {
      const all = this.#report(tx);
      const folders = [...all.values()].filter(({ destination }) => destination.type === "local");
      backups.folders?.keep(folders.map(({ destination }) => destination.pathPrefix));
      this.#archiver.tick(tx, all, leader);
      this.#watch.tick(tx, all, leader);
      this.#parts.readBacks.tick(tx, all, leader);
      this.#drills.tick(tx, all, leader);
      this.#sweep(tx);
    });
  }

  /** Ships the rest of the log and a last mark. `closes`: the cluster acknowledges no further write. Never rejects. */
  finishArchives(ending: { readonly closes: boolean }): Promise<void> {
    return this.#archiver.finish(ending);
  }

  close(): void {
    this.#archiver.stop();
    this.#parts.readBacks.stop();
    this.#drills.stop();
  }

  /** Returns the schedules by name. */
  #report(tx: Transaction): ReadonlyMap<string, Schedule> {
    const { store, schedules, metrics } = this.#parts;
    const names = schedules.names(tx);
    this.#reportOnly(names);
    const all = new Map<string, Schedule>();
    for (const name of names) {
      const schedule = schedules.get(tx, name);
      if (schedule === undefined) continue;
      all.set(name, schedule);
      const gauges = this.#reported.getOrInsertComputed(name, () => backupMetrics(metrics, name));
      gauges.age.set(ageSeconds(schedule, store.logTimeMs()));
      gauges.interval.set(schedule.intervalSeconds);
      gauges.errors.set(schedule.errors);
      gauges.removalFails.set(removalErrorOf(schedule) === "" ? 0 : 1);
      gauges.drillAge.set(drillAgeSeconds(schedule, store.logTimeMs()));
      gauges.bytes.set(schedule.verified?.bytes ?? 0);
      const [archive, nowMs] = [archiveOf(schedule, schedules.ownerOf(tx, name)), store.logTimeMs()];
      const windows = this.#parts.readBacks.windows(name);
      gauges.window.set(Math.floor((windows ? newestSpanMs(windows) : (archive?.readBack?.spanMs ?? 0)) / 1000));
      gauges.archiveLag.set(Math.ceil((nowMs - (behindSinceMs(archive) ?? nowMs)) / 1000));
    }
    return all;
  }

  #reportOnly(names: readonly string[]): void {
    for (const [name, gauges] of this.#reported) {
      if (names.includes(name)) continue;
      for (const gauge of Object.values(gauges)) gauge.remove();
      this.#reported.delete(name);
    }
  }

  #sweep(tx: Transaction): void {
    const { store, loaded, backups } = this.#parts;
    const nowMs = store.clock.monotonicMs();
    if (nowMs < this.#sweepAtMs) return;
    this.#sweepAtMs = nowMs + SWEEP_EVERY_MS;
    void backups.sweep(loaded.current(tx)?.id);
  }
}
