/**
 * Runs a read-back for each schedule that archives the log, on the leader. What it finds stays in memory, and the other nodes ask
 * for it: a row for each round would make an idle cluster ship a segment for each. The row gets damage, and a rare checkpoint.
 */
import {
  mergedSpans,
  ReadBack,
  type ReadBackFinding,
  type RestoreWindow,
  type TimelineWindow,
} from "@strongroom/backup";
import { asError, type Logger, MINUTE_MS } from "@strongroom/runtime";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { BackupHost, Restorable } from "../node/backup-host.ts";
import type { ClusterView } from "../node/cluster-view.ts";
import { type ArchiveState, archiveOf, type RecordedReadBack } from "./archive-state.ts";
import { runningDrill } from "./drill-state.ts";
import { Pace } from "./pace.ts";
import { type Schedule, type Schedules, storeAt } from "./schedules.ts";

/** A bucket charges for each request. */
const REST_MS = { local: 5_000, "aws-s3": 30_000 } as const;
/** The segment that continues a new backup follows it within two seconds. */
const AFTER_BACKUP = { rounds: 3, restMs: 1_000 } as const;
/** The next leader reads about this many entries again. */
const CHECKPOINT_ENTRIES = 10_000;
/** A store that damages everything must get neither one backup after the other, nor one row for each file. */
const DAMAGE_PAUSE_MS = 5 * MINUTE_MS;
const MAX_ERROR_LENGTH = 1024;
const MAX_SPANS = 100;
const NOT_READ: Restorable = { spans: [], failure: "the leader has not read the store back yet" };

export interface ReadBacksParts {
  readonly store: ReplicatedStore;
  readonly cluster: Pick<ClusterView, "status">;
  readonly backups: BackupHost;
  readonly schedules: Schedules;
  readonly logger: Logger;
}

export class ReadBacks {
  readonly #parts: ReadBacksParts;
  readonly #readers = new Map<string, ScheduleReader>();
  #isServing = false;

  constructor(parts: ReadBacksParts) {
    this.#parts = parts;
  }

  /** Asks the leader. Works in any worker of any node. */
  async restorable(name: string): Promise<Restorable> {
    const { backups, cluster } = this.#parts;
    if (this.#readers.has(name) || backups.readBacks === undefined) return this.#own(name);
    return (await backups.readBacks.ask((await cluster.status()).leaderId, name)) ?? NOT_READ;
  }

  /** The windows that this node has read back as the leader. Undefined while it is still reading. */
  windows(name: string): readonly TimelineWindow[] | undefined {
    const finding = this.#readers.get(name)?.finding;
    return finding?.hasCaughtUp === true || finding?.damage !== undefined ? finding.windows : undefined;
  }

  tick(tx: Transaction, all: ReadonlyMap<string, Schedule>, leader: LeaderStore | undefined): void {
    const { schedules, backups } = this.#parts;
    const subjects = new Map<string, Subject>();
    for (const [name, schedule] of leader === undefined ? [] : all) {
      const owner = schedules.ownerOf(tx, name);
      const archive = archiveOf(schedule, owner);
      if (archive?.fromMs === undefined) continue;
      const { id: timeline, parent } = schedules.timeline(tx);
      // Release 0.7.0 recorded only from which backup on it had kept the log.
      const baseMs = parent === undefined ? archive.fromMs : 0;
      subjects.set(name, { name, schedule, archive, timeline, baseMs });
    }
    for (const [name, reader] of this.#readers) {
      if (reader.serves(subjects.get(name))) continue;
      reader.stop();
      this.#readers.delete(name);
    }
    if (leader === undefined) return;
    if (!this.#isServing) backups.readBacks?.serve((name) => this.#own(name));
    this.#isServing = true;
    for (const [name, subject] of subjects) {
      this.#readers.getOrInsertComputed(name, () => new ScheduleReader(this.#parts, subject, leader)).tick(subject);
    }
  }

  /** The node is sealed, or closes. */
  stop(): void {
    for (const reader of this.#readers.values()) reader.stop();
    this.#readers.clear();
  }

  #own(name: string): Restorable {
    const finding = this.#readers.get(name)?.finding;
    return finding === undefined
      ? NOT_READ
      : { spans: mergedSpans(finding.windows).slice(-MAX_SPANS), failure: finding.failure };
  }
}

/** The length of the newest span. */
export function newestSpanMs(windows: readonly RestoreWindow[]): number {
  const newest = mergedSpans(windows).at(-1);
  return newest === undefined ? 0 : newest.toMs - newest.fromMs + 1;
}

interface Subject {
  readonly name: string;
  readonly schedule: Schedule;
  readonly archive: ArchiveState;
  readonly timeline: string;
  /** The backup to begin with, if the row has no checkpoint. */
  readonly baseMs: number;
}

/** The read-back of one schedule, for one term, one timeline and one destination. */
class ScheduleReader {
  finding: ReadBackFinding | undefined;
  readonly #parts: ReadBacksParts;
  readonly #first: Subject;
  readonly #leader: LeaderStore;
  readonly #readBack: ReadBack;
  readonly #stopped = new AbortController();
  #isRunning = false;
  #verifiedFile: string | undefined;
  #quickRounds = 0;
  /** Both are monotonic. */
  #dueMs = Number.NEGATIVE_INFINITY;
  #damageRecordedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: ReadBacksParts, subject: Subject, leader: LeaderStore) {
    const { store, backups } = parts;
    const { destination } = subject.schedule;
    this.#parts = parts;
    this.#first = subject;
    this.#leader = leader;
    this.#readBack = new ReadBack(
      {
        store: storeAt(destination, backups),
        reader: backups.reader,
        log: backups.log,
        verifyBackup: (file, signal) => backups.verify(new Pace(store, signal).over(file)),
        timers: store.timers,
        clock: store.clock,
        restMs: REST_MS[destination.type],
      },
      subject.archive.readBack?.progress ?? { baseMs: subject.baseMs, soundUntilMs: 0, logs: {} },
      subject.archive.readBack?.damage?.detail,
    );
  }

  serves(now: Pick<Subject, "schedule" | "archive"> | undefined): boolean {
    const { schedule, archive } = this.#first;
    return (
      this.#leader.isCurrent() &&
      now?.archive.owner === archive.owner &&
      now.schedule.createdMs === schedule.createdMs &&
      JSON.stringify(now.schedule.destination) === JSON.stringify(schedule.destination)
    );
  }

  stop(): void {
    this.#stopped.abort();
  }

  tick(subject: Subject): void {
    const { verified } = subject.schedule;
    if (this.#isRunning) return;
    if (verified?.file !== this.#verifiedFile)
      [this.#verifiedFile, this.#quickRounds] = [verified?.file, AFTER_BACKUP.rounds];
    else if (this.#leader.monotonicMs() < this.#dueMs) return;
    this.#isRunning = true;
    void this.#round(subject)
      .catch((error: unknown) => {
        this.#parts.logger.debug("a read-back could not be recorded", {
          schedule: subject.name,
          error: asError(error),
        });
      })
      .finally(() => {
        this.#isRunning = false;
      });
  }

  async #round({ schedule, archive, timeline }: Subject): Promise<void> {
    const leader = this.#leader;
    const signal = AbortSignal.any([leader.signal, this.#stopped.signal]);
    // Retention follows the window's start, and must leave a drill its files.
    const endMs = runningDrill(schedule, leader.nowMs())?.startMs ?? leader.nowMs();
    const finding = await this.#readBack.round(
      {
        timeline,
        owner: archive.owner,
        windowFromMs: endMs - (schedule.logWindowSeconds ?? 0) * 1000,
        startIndex: archive.start?.index,
        verifiedFile: schedule.verified?.file,
        pendingFile: schedule.errors === 0 ? schedule.running?.file : undefined,
      },
      signal,
    );
    if (signal.aborted) return;
    this.finding = finding;
    this.#dueMs = leader.monotonicMs() + (this.#quickRounds-- > 0 ? AFTER_BACKUP.restMs : finding.restMs);
    await this.#record(finding, archive.readBack);
  }

  async #record(
    { progress, windows, damage: found }: ReadBackFinding,
    before: RecordedReadBack | undefined,
  ): Promise<void> {
    const { schedules, logger } = this.#parts;
    const [{ name, archive: first }, leader] = [this.#first, this.#leader];
    const nowMs = Math.floor(leader.nowMs());
    const pauseMs = Math.max(0, this.#damageRecordedMs + DAMAGE_PAUSE_MS - leader.monotonicMs());
    const detail = found?.slice(0, MAX_ERROR_LENGTH);
    const isNew = detail !== undefined && detail !== before?.damage?.detail && (pauseMs === 0 || !before?.damage);
    const damage = isNew ? { detail, sinceMs: before?.damage?.sinceMs ?? nowMs } : before?.damage;
    const readBack = { progress, spanMs: newestSpanMs(windows), damage: detail === undefined ? undefined : damage };
    if (!isNew && !isWorthARow(before, readBack, first.owner)) return;
    await leader.write((tx) => {
      const schedule = schedules.get(tx, name);
      const archive = schedule && archiveOf(schedule, first.owner);
      if (schedule === undefined || archive?.fromMs === undefined || !this.serves({ schedule, archive })) return;
      const dueMs = isNew ? Math.min(schedule.dueMs, nowMs + Math.ceil(pauseMs)) : schedule.dueMs;
      const fromMs = Math.max(archive.fromMs, progress.baseMs);
      schedules.put(tx, name, { ...schedule, dueMs, archive: { ...archive, fromMs, readBack } });
    });
    if (!isNew) return;
    this.#damageRecordedMs = leader.monotonicMs();
    logger.warn("the archive is damaged; a backup is due", { schedule: name, reason: detail });
  }
}

/** Nothing here changes on an idle cluster, except with a backup. */
function isWorthARow(before: RecordedReadBack | undefined, now: RecordedReadBack, owner: string): boolean {
  if (before === undefined) return true;
  const facts = ({ progress, spanMs, damage }: RecordedReadBack): string =>
    [progress.baseMs, progress.soundUntilMs, spanMs > 0, damage === undefined].join();
  const endOf = ({ progress }: RecordedReadBack): number => progress.logs[owner]?.sound.at(-1)?.[1] ?? 0;
  return facts(before) !== facts(now) || endOf(now) - endOf(before) >= CHECKPOINT_ENTRIES;
}
