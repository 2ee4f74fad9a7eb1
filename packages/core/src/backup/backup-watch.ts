/** Checks that the newest backups would survive and open, and makes a new one due if not. */
import { createHash } from "node:crypto";
import { type BackupStore, BackupStoreError, BucketStore, parseBackupName } from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import { asError, type ConditionSubject, type Metrics, type NodeCondition } from "@strongroom/runtime";
import { clusterVersionOf, type ReplicatedStore, type Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { readLocally } from "../common/read-locally.ts";
import type { BackupHost } from "../node/backup-host.ts";
import type { ClusterSummary, ClusterView } from "../node/cluster-view.ts";
import { PLANS, type Plan, readPlan } from "../node/plan.ts";
import { BACKUP_UNREADABLE } from "./reach-conditions.ts";
import { type Destination, type Schedule, type Schedules, storeAt, type VerifiedRun } from "./schedules.ts";

const ROUND_MS = 5_000;
/** A bucket charges for each request, so a backup that was found there is trusted for this time. */
const BUCKET_REST_MS = 300_000;
const TIMEOUT_MS = 20_000;
/** The time between two reads of a whole file grows with its size, which limits their cost. */
const REREAD = { msPerByte: 60_000 / 2 ** 20, maxMs: 86_400_000, timeoutMs: 3_600_000 } as const;

export interface BackupWatchParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly cluster: Pick<ClusterView, "status">;
  readonly backups: BackupHost;
  readonly schedules: Schedules;
  readonly metrics: Metrics;
}

export class BackupWatch {
  readonly #parts: BackupWatchParts;
  /** The last backup of each schedule that was found in a bucket. */
  readonly #found = new Map<string, { readonly url: string; readonly untilMs: number }>();
  /** The last read of each schedule's whole file, in log time. */
  readonly #read = new Map<string, { readonly url: string; readonly atMs: number; readonly isIntact: boolean }>();
  #condition: NodeCondition | undefined;
  /** The start of the last round, or its last progress. */
  #activeMs = Number.NEGATIVE_INFINITY;
  #isRunning = false;
  #inputs = "";

  constructor(parts: BackupWatchParts) {
    this.#parts = parts;
  }

  /** Starts a round if one is due. Rounds never overlap, because a folder that hangs takes a thread of the process each time. */
  tick(tx: Transaction, all: ReadonlyMap<string, Schedule>, leader: LeaderStore | undefined): void {
    if (all.size === 0) {
      this.#condition?.set([]);
      return;
    }
    const { store, barrier, metrics } = this.#parts;
    const plan = readPlan(tx, barrier);
    if (plan !== undefined) this.#condition ??= metrics.condition(BACKUP_UNREADABLE, store.clock);
    const nowMs = store.clock.monotonicMs();
    if (this.#isRunning) {
      if (nowMs - this.#activeMs > TIMEOUT_MS) this.#condition?.doubt("the store of the backups does not answer");
      return;
    }
    let inputs = String(plan?.sharedBackups);
    for (const { verified } of all.values()) inputs += verified?.url;
    if (inputs === this.#inputs && nowMs - this.#activeMs < ROUND_MS) return;
    [this.#inputs, this.#activeMs, this.#isRunning] = [inputs, nowMs, true];
    void this.#round([...all.keys()], plan, leader)
      .catch((error: unknown) => this.#condition?.doubt(asError(error).message))
      .finally(() => {
        this.#isRunning = false;
      });
  }

  async #round(names: readonly string[], plan: Plan | undefined, leader: LeaderStore | undefined): Promise<void> {
    const { store, schedules, cluster } = this.#parts;
    const view = await cluster.status();
    for (const name of names) if (leader !== undefined) await this.#renew(leader, name, view);
    const subjects: ConditionSubject[] = [];
    for (const name of plan === undefined ? [] : names) {
      const current = () => readLocally(store, (tx) => schedules.get(tx, name));
      const schedule = current();
      if (!schedule?.verified || !(plan?.sharedBackups || schedule.verified.writerId === view.nodeId)) continue;
      // A restored state names the backup before its own, which may be gone. The hold or `backup_outdated` reports the lack.
      if (parseBackupName(schedule.verified.file)?.owner !== schedules.ownerOf(name)) continue;
      const detail = await this.#faultOf(name, schedule.destination, schedule.verified);
      // A newer backup may have replaced the file meanwhile.
      if (detail !== undefined && current()?.verified?.url === schedule.verified.url) subjects.push({ name, detail });
    }
    this.#condition?.set(subjects);
  }

  async #renew(leader: LeaderStore, name: string, { members }: ClusterSummary): Promise<void> {
    const { store, schedules } = this.#parts;
    const schedule = readLocally(store, (tx) => schedules.get(tx, name));
    const verified = schedule?.verified;
    if (schedule === undefined || verified === undefined || schedule.dueMs <= leader.nowMs()) return;
    // A backup of an earlier release does not say which seal opens it.
    const isOutdated = readLocally(
      store,
      (tx) =>
        schedules.whyOutdated(tx, name, members) !== undefined ||
        (verified.sealIndex === undefined && clusterVersionOf(tx) >= PLANS),
    );
    // A writer that only restarts must not push older backups out of a shared store.
    const isAway = members.some(({ nodeId, online }) => nodeId === verified.writerId && !online);
    if (!isOutdated && !(isAway && (await this.#faultOf(name, schedule.destination, verified)))) return;
    await leader.write((tx) => {
      const now = schedules.get(tx, name);
      if (now?.verified?.url === verified.url) schedules.put(tx, name, { ...now, dueMs: Math.floor(leader.nowMs()) });
    });
  }

  /** Returns the reason why this node cannot read a backup, or undefined if it can. */
  async #faultOf(name: string, destination: Destination, run: VerifiedRun): Promise<string | undefined> {
    const { store, backups } = this.#parts;
    const [found, nowMs] = [this.#found.get(name), store.clock.monotonicMs()];
    if (found?.url === run.url && nowMs < found.untilMs) return undefined;
    const [files, signal] = [storeAt(destination, backups), AbortSignal.timeout(TIMEOUT_MS)];
    try {
      const bytes = (await files.list(run.file, signal)).find((file) => file.name === run.file)?.bytes;
      if (bytes !== run.bytes)
        return `${files.url(run.file)} ${bytes === undefined ? "is missing" : "has another size"}`;
      if (!(await this.#isIntact(name, files, run))) return `${files.url(run.file)} is damaged`;
      if (destination.type === "local") for await (const _ of files.read(run.file, signal)) break;
      else this.#found.set(name, { url: run.url, untilMs: nowMs + BUCKET_REST_MS });
      return undefined;
    } catch (error) {
      if (error instanceof BackupStoreError) return error.message;
      throw error;
    }
  }

  async #isIntact(name: string, files: BackupStore, run: VerifiedRun): Promise<boolean> {
    const { store } = this.#parts;
    const known = this.#read.get(name);
    const last = known?.url === run.url ? known : { atMs: run.startMs, isIntact: true };
    const leastMs = files instanceof BucketStore ? BUCKET_REST_MS : 0;
    const restMs = Math.min(REREAD.maxMs, Math.max(leastMs, run.bytes * REREAD.msPerByte));
    if (run.sha256 === undefined || store.logTimeMs() < last.atMs + restMs) return last.isIntact;
    const hash = createHash("sha256");
    for await (const chunk of files.read(run.file, AbortSignal.timeout(REREAD.timeoutMs))) {
      hash.update(chunk);
      this.#activeMs = store.clock.monotonicMs();
    }
    const isIntact = hash.digest("hex") === run.sha256;
    this.#read.set(name, { url: run.url, atMs: store.logTimeMs(), isIntact });
    return isIntact;
  }
}
