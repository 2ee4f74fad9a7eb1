/**
 * A member's look at the newest backup of each schedule: can it read the file, and does that lie on its data disk? The leader also
 * makes a new backup due if the newest one no longer protects the cluster.
 */
import { createHash } from "node:crypto";
import { type BackupStore, BackupStoreError, BucketStore, parseBackupName } from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import { asError, type ConditionSubject, type Metrics, type NodeCondition } from "@strongroom/runtime";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { readLocally } from "../common/read-locally.ts";
import type { BackupHost } from "../node/backup-host.ts";
import type { ClusterSummary, ClusterView } from "../node/cluster-view.ts";
import { readPlan } from "../node/plan.ts";
import { BACKUP_SHARES_DISK, BACKUP_UNREADABLE } from "./reach-conditions.ts";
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

interface Round {
  /** Set on the leader. */
  readonly leader: LeaderStore | undefined;
  /** Whole files are compared with their digests. That costs traffic, so only a cluster with a plan does it. */
  readonly comparesDigests: boolean;
}

export class BackupWatch {
  readonly #parts: BackupWatchParts;
  /** The last backup of each schedule that was found in a bucket. */
  readonly #found = new Map<string, { readonly url: string; readonly untilMs: number }>();
  /** The last read of each schedule's whole file, in log time. */
  readonly #read = new Map<string, { readonly url: string; readonly atMs: number; readonly isIntact: boolean }>();
  /** The time at which this node, as the leader, last replaced a backup that it had written itself. */
  readonly #replacedMs = new Map<string, number>();
  #findings: Readonly<Record<"unreadable" | "onDataDisk", NodeCondition>> | undefined;
  /** The start of the last round, or its last progress. */
  #activeMs = Number.NEGATIVE_INFINITY;
  #isRunning = false;
  #inputs = "";

  constructor(parts: BackupWatchParts) {
    this.#parts = parts;
  }

  /** Starts a round if one is due. Rounds never overlap, because a folder that hangs takes a thread of the process each time. */
  tick(tx: Transaction, all: ReadonlyMap<string, Schedule>, leader: LeaderStore | undefined): void {
    if (all.size === 0) return;
    const { store, barrier, metrics } = this.#parts;
    this.#findings ??= {
      unreadable: metrics.condition(BACKUP_UNREADABLE, store.clock),
      onDataDisk: metrics.condition(BACKUP_SHARES_DISK, store.clock),
    };
    const { unreadable } = this.#findings;
    const nowMs = store.clock.monotonicMs();
    if (this.#isRunning) {
      if (nowMs - this.#activeMs > TIMEOUT_MS) unreadable.doubt("the store of the backups does not answer");
      return;
    }
    const inputs = [...all.values()].map(({ verified }) => verified?.url).join();
    if (inputs === this.#inputs && nowMs - this.#activeMs < ROUND_MS) return;
    [this.#inputs, this.#activeMs, this.#isRunning] = [inputs, nowMs, true];
    void this.#round(all, { leader, comparesDigests: readPlan(tx, barrier) !== undefined })
      .catch((error: unknown) => unreadable.doubt(asError(error).message))
      .finally(() => {
        this.#isRunning = false;
      });
  }

  /** Withdraws the findings of a node that cannot look any more. */
  pause(): void {
    this.#findings?.unreadable.doubt("the node is sealed");
  }

  async #round(all: ReadonlyMap<string, Schedule>, { leader, comparesDigests }: Round): Promise<void> {
    const { store, schedules, cluster, backups } = this.#parts;
    const view = await cluster.status();
    // These need no look at a store, which may hang.
    for (const name of all.keys()) if (leader !== undefined) await this.#replaceOutdated(leader, name, view);
    const unreadable: ConditionSubject[] = [];
    const onDataDisk: ConditionSubject[] = [];
    for (const [name, { verified, destination }] of all) {
      // A restored state names the backup before its own, which may be gone. The hold or `backup_outdated` reports the lack.
      const owner = readLocally(store, (tx) => schedules.ownerOf(tx, name));
      if (verified === undefined || parseBackupName(verified.file)?.owner !== owner) continue;
      const detail = await this.#faultOf(name, { destination, run: verified, comparesDigests });
      if (detail === undefined) {
        const room = destination.type === "local" ? await backups.roomIn(destination.pathPrefix) : undefined;
        if (Number.isFinite(room)) onDataDisk.push({ name });
      }
      // A newer backup may have replaced the file meanwhile.
      else if (readLocally(store, (tx) => schedules.get(tx, name))?.verified?.url === verified.url)
        unreadable.push({ name, detail, sinceMs: verified.startMs });
    }
    this.#findings?.unreadable.set(unreadable);
    this.#findings?.onDataDisk.set(onDataDisk);
    for (const [name, schedule] of all) {
      if (leader !== undefined && unreadable.some((subject) => subject.name === name))
        await this.#replaceUnreadable(leader, name, schedule, view);
    }
  }

  async #replaceOutdated(leader: LeaderStore, name: string, { members }: ClusterSummary): Promise<void> {
    const { store, schedules } = this.#parts;
    const outdated = readLocally(store, (tx) => {
      const schedule = schedules.get(tx, name);
      // A backup from before cluster version 11 does not say which seal opens it.
      const lacksSeal = schedule?.verified && schedule.verified.sealIndex === undefined;
      return lacksSeal || schedules.whyOutdated(tx, name, members) !== undefined ? schedule : undefined;
    });
    if (outdated !== undefined) await this.#makeDue(leader, name, outdated);
  }

  /** A store that damages each file must not lose its older backups fast, so the leader replaces its own once in an interval. */
  async #replaceUnreadable(leader: LeaderStore, name: string, schedule: Schedule, view: ClusterSummary): Promise<void> {
    const isOwn = (schedule.verified?.writerId ?? view.nodeId) === view.nodeId;
    const lastMs = this.#replacedMs.get(name) ?? Number.NEGATIVE_INFINITY;
    if (isOwn && leader.nowMs() < lastMs + schedule.intervalSeconds * 1000) return;
    if ((await this.#makeDue(leader, name, schedule)) && isOwn) this.#replacedMs.set(name, leader.nowMs());
  }

  /** Returns false if a backup is due already, or if a newer one has replaced that of `schedule`. */
  async #makeDue(leader: LeaderStore, name: string, { dueMs, verified }: Schedule): Promise<boolean> {
    const { schedules } = this.#parts;
    if (dueMs <= leader.nowMs()) return false;
    return leader.write((tx) => {
      const now = schedules.get(tx, name);
      if (now === undefined || now.verified?.url !== verified?.url) return false;
      schedules.put(tx, name, { ...now, dueMs: Math.floor(leader.nowMs()) });
      return true;
    });
  }

  /** Returns the reason why this node cannot read a backup, or undefined if it can. */
  async #faultOf(
    name: string,
    { destination, run, comparesDigests }: { destination: Destination; run: VerifiedRun; comparesDigests: boolean },
  ): Promise<string | undefined> {
    const { store, backups } = this.#parts;
    const [found, nowMs] = [this.#found.get(name), store.clock.monotonicMs()];
    if (found?.url === run.url && nowMs < found.untilMs) return undefined;
    const [files, signal] = [storeAt(destination, backups), AbortSignal.timeout(TIMEOUT_MS)];
    try {
      const bytes = (await files.list(run.file, signal)).find((file) => file.name === run.file)?.bytes;
      if (bytes !== run.bytes)
        return `${files.url(run.file)} ${bytes === undefined ? "is missing" : "has another size"}`;
      if (comparesDigests && !(await this.#isIntact(name, files, run))) return `${files.url(run.file)} is damaged`;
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
