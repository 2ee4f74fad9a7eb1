/** The duties of every node, leading or not: it reports the age of backups, and removes snapshots that were unloaded. */
import type { Barrier } from "@strongroom/barrier";
import type { Metrics } from "@strongroom/runtime";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { readLocally } from "../common/read-locally.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { type BackupMetrics, backupMetrics } from "./backup-metrics.ts";
import type { LoadedSnapshots } from "./loaded-snapshots.ts";
import { ageSeconds, type Schedules } from "./schedules.ts";

const SWEEP_EVERY_MS = 60_000;

interface BackupKeeperParts {
  readonly store: ReplicatedStore;
  readonly barrier: Pick<Barrier, "sealed">;
  readonly backups: BackupHost;
  readonly schedules: Schedules;
  readonly loaded: LoadedSnapshots;
  readonly metrics: Metrics;
}

export class BackupKeeper implements BackgroundTask {
  readonly name = "backup-keeper";
  readonly everyMs = 1000;
  readonly #parts: BackupKeeperParts;
  readonly #reported = new Map<string, BackupMetrics>();
  #sweepAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: BackupKeeperParts) {
    this.#parts = parts;
  }

  async run(): Promise<void> {
    this.standBy();
  }

  standBy(): void {
    const { store, barrier } = this.#parts;
    if (barrier.sealed) {
      this.#reportOnly([]);
      return;
    }
    readLocally(store, (tx) => {
      this.#report(tx);
      this.#sweep(tx);
    });
  }

  #report(tx: Transaction): void {
    const { store, schedules, metrics } = this.#parts;
    const names = schedules.names(tx);
    this.#reportOnly(names);
    for (const name of names) {
      const schedule = schedules.get(tx, name);
      if (schedule === undefined) continue;
      const gauges = this.#reported.get(name) ?? backupMetrics(metrics, name);
      this.#reported.set(name, gauges);
      gauges.age.set(ageSeconds(schedule, store.logTimeMs()));
      gauges.interval.set(schedule.intervalSeconds);
      gauges.errors.set(schedule.errors);
      gauges.removalFails.set(schedule.removalError ? 1 : 0);
      gauges.bytes.set(schedule.verified?.bytes ?? 0);
    }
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
