/**
 * One run of a schedule, on the leader: stream a snapshot to the store, read it back, record it, and only then remove
 * old backups. The record commits only in the leader's own term, so a deposed leader removes no backup.
 */
import { createHash } from "node:crypto";
import {
  type BackupStore,
  BackupStoreError,
  backupFileName,
  type LogPosition,
  listBackups,
  notableLeadOf,
  parseBackupName,
  recordTimeline,
  removeOldBackups,
  type TimelineRecord,
} from "@strongroom/backup";
import { asError, type Entropy, type RuntimeParts } from "@strongroom/runtime";
import { CLOCK_LEAD_KEY, decodeClockLead, encodeClockLead, UNPACED } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import type { BackupHost } from "../node/backup-host.ts";
import type { ClusterView } from "../node/cluster-view.ts";
import { type ArchiveState, archiveDueMs, archiveOf, keptFromMs, startAt, withBackup } from "./archive-state.ts";
import { requireOwnArchive } from "./divergence.ts";
import { LogSweeper } from "./log-sweeper.ts";
import { Pace } from "./pace.ts";
import { BACKUP_JOBS, type Run, type Schedule, type Schedules, sealIndexOf, storeAt } from "./schedules.ts";

const LIMIT_MS = 12 * 3_600_000;
const SNAPSHOT_WAIT_MS = 30_000;
const LEADER_CHECK_MS = 250;
/** A run that begins this little after its time does not shift the following ones. */
const PUNCTUAL_MS = 2_000;
const MAX_ERROR_LENGTH = 1024;

export interface BackupJobParts extends RuntimeParts {
  readonly schedules: Schedules;
  readonly cluster: Pick<ClusterView, "snapshot" | "status">;
  readonly backups: BackupHost;
  readonly entropy: Entropy;
}

export function backupJobs(parts: BackupJobParts): CoreJobKind {
  const sweeper = new LogSweeper(parts);
  return {
    ...BACKUP_JOBS,
    limitMs: LIMIT_MS,
    // A copy writes only below its own timeline.
    isLocal: true,
    async run({ store, signal }, name) {
      const { schedules } = parts;
      const { schedule, ...owned } = await store.read((tx) => ({
        schedule: schedules.get(tx, name),
        record: schedules.timeline(tx),
        owner: schedules.ownerOf(tx, name),
      }));
      if (schedule === undefined) return;
      const position = schedule.logWindowSeconds ? (await parts.backups.log.read(0, 0)).applied : undefined;
      const abandoned = new AbortController();
      const ended = AbortSignal.any([signal, abandoned.signal]);
      const run = new BackupRun(parts, { ...owned, store, name, schedule, position, sweeper, signal: ended });
      const stop = parts.timers.every(LEADER_CHECK_MS, () => {
        void run.isSuperseded().then((isSuperseded) => (isSuperseded || !store.isCurrent()) && abandoned.abort());
      });
      try {
        await run.run();
      } finally {
        stop();
      }
    },
  };
}

interface RunOptions {
  readonly store: LeaderStore;
  readonly name: string;
  /** The schedule at the start of the run. */
  readonly schedule: Schedule;
  readonly record: TimelineRecord;
  readonly owner: string;
  /** The end of the log before the run, if the schedule archives it. */
  readonly position: LogPosition | undefined;
  readonly sweeper: LogSweeper;
  readonly signal: AbortSignal;
}

class BackupRun {
  readonly #parts: BackupJobParts;
  readonly #options: RunOptions;
  readonly #files: BackupStore;
  readonly #owner: string;
  readonly #run: Run;
  /** The index of the archive's start, which lies before this run's snapshot. */
  #startIndex: number | undefined;

  constructor(parts: BackupJobParts, options: RunOptions) {
    const { store, schedule, position } = options;
    this.#parts = parts;
    this.#options = options;
    this.#files = storeAt(schedule.destination, parts.backups);
    this.#owner = options.owner;
    const earlierMs = Math.max(schedule.running?.startMs ?? 0, schedule.last?.startMs ?? 0);
    const startMs = Math.max(Math.floor(store.nowMs()), earlierMs + 1, position?.logTimeMs ?? 0);
    const file = backupFileName({ filePrefix: schedule.filePrefix, timeMs: startMs, owner: this.#owner });
    this.#run = { startMs, file, url: this.#files.url(file) };
  }

  async run(): Promise<void> {
    const { store, name, schedule } = this.#options;
    const ended = (error: string) => ({ ...this.#run, endMs: Math.floor(store.nowMs()), error });
    try {
      await this.#begin();
      const { nodeId: writerId } = await this.#parts.cluster.status();
      // The seal is read before the snapshot, so a rekey in between costs a backup too many and never one too few.
      const sealIndex = await store.read(sealIndexOf);
      const { bytes, sha256 } = await this.#writeAndVerify();
      const { type, pathPrefix } = schedule.destination;
      const sharesDisk = type === "local" && Number.isFinite(await this.#parts.backups.roomIn(pathPrefix));
      const isKept = await this.#change((now) => {
        const verified = { ...this.#run, bytes, sharesDisk, writerId, sealIndex, sha256 };
        const archive = now.archive && this.#continues(now) ? withBackup(now.archive, verified.startMs) : now.archive;
        const last = ended("");
        const dueMs = Math.min(this.#nextDueMs(now), archiveDueMs({ ...now, archive, verified }, last.endMs));
        return { running: undefined, errors: 0, last, verified, archive, dueMs };
      });
      this.#parts.logger.info("a backup was written and verified", { schedule: name, url: this.#run.url, bytes });
      // A backup without a seal index is the last one from before an upgrade, and the only way back from it.
      const followsUpgrade = schedule.verified !== undefined && schedule.verified.sealIndex === undefined;
      if (isKept && !(followsUpgrade && schedule.retain === 1)) await this.#removeOld(this.#run.startMs);
    } catch (thrown) {
      // The failure says nothing about the new place, whose backup is due at once.
      if (await this.isSuperseded()) {
        await this.#change(() => ({ running: undefined }));
        return;
      }
      const error = asError(thrown).message.slice(0, MAX_ERROR_LENGTH);
      if (store.isCurrent()) await this.#change(() => ({ errors: schedule.errors + 1, last: ended(error) }));
      throw thrown;
    }
  }

  /** True if the operator has chosen another place. A store that hangs must not delay the first backup there. Never rejects. */
  async isSuperseded(): Promise<boolean> {
    const { store, name } = this.#options;
    // A timer asks beside the run, so the run's pacer cannot pause it.
    const unpaced = store.pacedBy(() => UNPACED);
    const now = await unpaced.readLocally((tx) => this.#parts.schedules.get(tx, name)).catch(() => undefined);
    return now !== undefined && !this.#isSamePlace(now);
  }

  /** Removes the remains of earlier runs first, since they may be what fills the store. */
  async #begin(): Promise<void> {
    const { store, schedule, signal, name, record, owner } = this.#options;
    const { destination, logWindowSeconds } = schedule;
    if (logWindowSeconds) await requireOwnArchive(this.#parts, store, { record, owner, destination }, signal);
    // A backup is still worth having if its key may not remove files or list uploads.
    const warn = (error: unknown): void =>
      this.#parts.logger.warn("unfinished backups could not be removed", { schedule: name, error: asError(error) });
    const unverified = schedule.running?.file;
    // If the store is away, the listing fails and the row keeps the name for the next run.
    if (
      unverified !== undefined &&
      this.#isOurs(unverified) &&
      (await this.#files.list(unverified, signal)).length > 0
    ) {
      await this.#files.remove(unverified, signal).catch(warn);
    }
    await this.#change((now) => {
      const archive = this.#startedArchive(now);
      this.#startIndex = archive?.start?.index;
      return { running: this.#run, archive: archive ?? now.archive };
    });
    await this.#noteClocks();
    await this.#files.removeUnfinished((file) => this.#isOurs(file), signal).catch(warn);
    // The operator may have lowered `retain` to make room, and a folder has no room for the extra backup of an upgrade.
    const needsRoom = schedule.errors > 0 || (schedule.retain === 1 && schedule.destination.type === "local");
    if (needsRoom && schedule.verified !== undefined) await this.#removeOld(schedule.verified.startMs);
    await recordTimeline(this.#files, { record, owner }, this.#parts.backups.log, signal);
  }

  /** A backup has only its log time, so a restore needs this row to say when it was made. */
  async #noteClocks(): Promise<void> {
    const { store } = this.#options;
    const leadMs = notableLeadOf({ logMs: Math.floor(store.nowMs()), wallMs: Math.floor(store.presentMs()) });
    const notedMs = await store.read((tx) => decodeClockLead(tx.get(CLOCK_LEAD_KEY)?.value));
    if (leadMs !== notedMs) await store.write((tx) => tx.put(CLOCK_LEAD_KEY, 0, encodeClockLead(leadMs)));
  }

  /** The archive that this backup will be a part of. The leader ships from its start on, while the snapshot is written. */
  #startedArchive(now: Schedule): ArchiveState | undefined {
    const { position } = this.#options;
    if (position === undefined || !now.logWindowSeconds || !this.#isSamePlace(now)) return undefined;
    const archive = archiveOf(now, this.#owner) ?? { owner: this.#owner };
    return { ...archive, start: archive.start ?? startAt(position) };
  }

  /** False after a gap, or a change of the settings, since the run began. */
  #continues({ archive }: Schedule): boolean {
    return this.#startIndex !== undefined && archive?.start?.index === this.#startIndex;
  }

  async #writeAndVerify(): Promise<{ readonly bytes: number; readonly sha256: string }> {
    const { backups } = this.#parts;
    const { signal } = this.#options;
    const { file } = this.#run;
    const written = createHash("sha256");
    const bytes = await this.#files.write(file, new Pace(this.#parts, signal).over(this.#snapshot(), written), signal);
    const sha256 = written.digest("hex");
    try {
      const read = createHash("sha256");
      await backups.verify(new Pace(this.#parts, signal).over(this.#files.read(file, signal), read));
      if (read.digest("hex") !== sha256) throw new Error("the store returns another file");
    } catch (cause) {
      // A file that the store did not return may be sound, and stays until the next run.
      if (!(cause instanceof BackupStoreError)) await this.#files.remove(file, signal).catch(() => {});
      throw new BackupStoreError(`the backup could not be verified: ${asError(cause).message}`, { cause });
    }
    return { bytes, sha256 };
  }

  /** Takes the snapshot only when the store reads it, so that a store that fails earlier leaves none open. */
  async *#snapshot(): AsyncGenerator<Uint8Array> {
    const { cluster, clock } = this.#parts;
    const [{ destination }, signal] = [this.#options.schedule, this.#options.signal];
    let room = Number.POSITIVE_INFINITY;
    if (destination.type === "local" && destination.maxBytes > 0) {
      const files = (await listBackups(this.#files, "", signal)).filter(({ owner }) => owner === this.#owner);
      room = files.reduce((left, { bytes }) => left - bytes, destination.maxBytes);
    }
    for await (const chunk of await cluster.snapshot(clock.monotonicMs() + SNAPSHOT_WAIT_MS)) {
      room -= chunk.length;
      if (room < 0) throw new BackupStoreError("the retained backups and a new one need more than local_max_space");
      yield chunk;
    }
  }

  /** A refused removal is reported apart from the run, since it takes nothing from the backup. */
  async #removeOld(verifiedMs: number): Promise<void> {
    const { store, name, schedule, sweeper, signal } = this.#options;
    const now = (await store.read((tx) => this.#parts.schedules.get(tx, name))) ?? schedule;
    const { retain, removalError = "" } = now;
    const retention = { owner: this.#owner, retain, verifiedMs, windowFromMs: keptFromMs(now, store.nowMs()) };
    const error = (await removeOldBackups(this.#files, retention, signal)).slice(0, MAX_ERROR_LENGTH);
    if (error !== "") this.#parts.logger.warn("old backups could not be removed", { schedule: name, reason: error });
    if (error !== removalError) await this.#change(() => ({ removalError: error }));
    if (now.archive !== undefined) sweeper.start(name, store);
  }

  #isSamePlace({ destination }: Schedule): boolean {
    return storeAt(destination, this.#parts.backups).url(this.#run.file) === this.#run.url;
  }

  #isOurs(file: string): boolean {
    return parseBackupName(file)?.owner === this.#owner;
  }

  #nextDueMs(now: Schedule): number {
    const { startMs } = this.#run;
    // The operator has chosen another place meanwhile, which has no backup yet.
    if (!this.#isSamePlace(now)) return now.dueMs;
    const plannedMs = this.#options.schedule.dueMs;
    return (Math.abs(startMs - plannedMs) < PUNCTUAL_MS ? plannedMs : startMs) + now.intervalSeconds * 1000;
  }

  /** Returns false, and changes nothing, if the schedule was deleted meanwhile. */
  #change(changes: (now: Schedule) => Partial<Schedule>): Promise<boolean> {
    const { schedules } = this.#parts;
    const { store, name, schedule } = this.#options;
    return store.write((tx) => {
      const now = schedules.get(tx, name);
      if (now?.createdMs !== schedule.createdMs) return false;
      schedules.put(tx, name, { ...now, ...changes(now) });
      return true;
    });
  }
}
