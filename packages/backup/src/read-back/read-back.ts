/**
 * Follows a schedule's files in the store at a slow pace, and says which times they restore. The resolver decides that, but
 * it is shown only the files that were read back. All I/O and time come in by constructor (ADR 133).
 */
import { asError, type Clock, MINUTE_MS, type Timers } from "@strongroom/runtime";
import { indexDigits } from "../log/log-position.ts";
import { type ListedSegment, parseSegmentName, segmentFolder } from "../log/segment-name.ts";
import type { StoredBackup } from "../store/backup-name.ts";
import { type BackupStore, BackupStoreError } from "../store/backup-store.ts";
import { type Archive, type ArchiveReader, lineOf, readArchive, type Timeline } from "../timelines/archive.ts";
import { NAME_SLACK_MS } from "../timelines/moment.ts";
import { restoreWindows, type TimelineWindow } from "../timelines/restore-windows.ts";
import { BackupsReadBack, type BackupVerifier } from "./backups-read-back.ts";
import { type LogProgress, LogReadBack, type LogVerifier } from "./log-read-back.ts";
import { StoreView } from "./store-view.ts";

export interface ReadBackParts {
  readonly store: BackupStore;
  readonly reader: ArchiveReader;
  readonly log: LogVerifier;
  readonly verifyBackup: BackupVerifier;
  readonly timers: Pick<Timers, "after">;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** The time between two rounds of a small archive. */
  readonly restMs: number;
}

export interface ReadBackTarget {
  /** The id of the cluster's timeline, and the owner of the schedule's files in it. */
  readonly timeline: string;
  readonly owner: string;
  /** The log time from which on the schedule keeps each moment. */
  readonly windowFromMs: number;
  /** The shipper has left no gap after this index. Undefined while it waits for a backup. */
  readonly startIndex: number | undefined;
  /** The newest backup that its writer has read back, and one that it is still writing or reading. */
  readonly verifiedFile?: string | undefined;
  readonly pendingFile?: string | undefined;
}

/** Spares the next leader from reading everything again. It is JSON, and its times are those in the names of backups. */
export interface ReadBackProgress {
  /** The backup with which the window begins. Nothing before it is claimed, so retention may remove that. */
  readonly baseMs: number;
  /** The backups from the base up to this one were sound. */
  readonly soundUntilMs: number;
  /** The keys are the owners. */
  readonly logs: Readonly<Record<string, LogProgress>>;
}

export interface ReadBackFinding {
  /** Every millisecond of these restores. The oldest comes first. */
  readonly windows: readonly TimelineWindow[];
  /** Says what the window lacks, or why nothing could be read for a minute. */
  readonly damage: string | undefined;
  /** The reason why the last round has failed, if it has. */
  readonly failure: string | undefined;
  /** False after a failure, and while files wait to be read. */
  readonly hasCaughtUp: boolean;
  readonly progress: ReadBackProgress;
  /** The time until the next round. */
  readonly restMs: number;
}

/** A timeline of the line, with the backups that the window needs. */
type Needed = Timeline & { readonly lastIndex: number };

/** A store that fails for less keeps what was read back. */
const PATIENCE_MS = MINUTE_MS;
const CATCH_UP_REST_MS = 1_000;
/** A listing costs in proportion to the segments, so the rests grow with them. A busy day has 43,200. */
const MS_PER_SEGMENT = { catchUp: 0.02, rest: 0.5, fullListing: 100 } as const;
/** A bucket lists this many names in one request. */
const ONE_PAGE = 1_000;

export class ReadBack {
  readonly #parts: ReadBackParts;
  readonly #store: BackupStore;
  readonly #backups: BackupsReadBack;
  #logs = new Map<string, LogReadBack>();
  #progress: ReadBackProgress;
  #windows: readonly TimelineWindow[] = [];
  #damage: string | undefined;
  /** The sound backups and the last setting of the clocks, at the last full listing. */
  #listedFor = "";
  /** These four are monotonic. */
  #fullDueMs = Number.NEGATIVE_INFINITY;
  #passMs: number;
  #answeredMs = 0;
  #failingSinceMs: number | undefined;

  /** `damage` is what an earlier leader has found. It counts until everything was read. */
  constructor(
    parts: ReadBackParts,
    progress: ReadBackProgress = { baseMs: 0, soundUntilMs: 0, logs: {} },
    damage?: string,
  ) {
    const onAnswer = (): void => {
      this.#answeredMs = parts.clock.monotonicMs();
    };
    this.#parts = parts;
    this.#store = new StoreView(parts.store, { onAnswer });
    this.#backups = new BackupsReadBack(this.#store, parts.verifyBackup, progress.soundUntilMs);
    this.#progress = progress;
    this.#damage = damage;
    this.#passMs = parts.clock.monotonicMs();
  }

  /** Does a limited amount of work. Rounds must not overlap. Never rejects. */
  async round(target: ReadBackTarget, signal: AbortSignal): Promise<ReadBackFinding> {
    const { clock, restMs } = this.#parts;
    const startMs = clock.monotonicMs();
    try {
      const isDone = await this.#watched((watched) => this.#follow(target, watched), signal);
      this.#failingSinceMs = undefined;
      const rest = isDone
        ? Math.max(restMs, this.#count() * MS_PER_SEGMENT.rest)
        : Math.max(CATCH_UP_REST_MS, this.#count() * MS_PER_SEGMENT.catchUp);
      return this.#finding({ failure: undefined, hasCaughtUp: isDone, restMs: rest });
    } catch (error) {
      const failure = asError(error).message;
      this.#failingSinceMs ??= startMs;
      this.#fullDueMs = Number.NEGATIVE_INFINITY;
      if (clock.monotonicMs() - this.#failingSinceMs >= PATIENCE_MS) [this.#windows, this.#damage] = [[], failure];
      return this.#finding({ failure, hasCaughtUp: false, restMs });
    }
  }

  #finding(round: Pick<ReadBackFinding, "failure" | "hasCaughtUp" | "restMs">): ReadBackFinding {
    return { ...round, windows: this.#windows, damage: this.#damage, progress: this.#progress };
  }

  /** Returns false if files wait to be read. */
  async #follow(target: ReadBackTarget, signal: AbortSignal): Promise<boolean> {
    const { reader, clock } = this.#parts;
    const archive = await readArchive(this.#store, reader, signal);
    const line = this.#neededOf(archive, target);
    const backups = line.flatMap((timeline) => timeline.backups);
    if (backups.some(({ name }) => name === target.pendingFile)) return false;
    const nowMs = clock.monotonicMs();
    await this.#backups.pass({ backups, verifiedFile: target.verifiedFile, nowMs }, signal);
    const sound = backups.filter((backup) => this.#backups.isSound(backup));
    // Clocks that were set back take times out of the windows, which an extension would keep.
    const setMs = line[0]?.mark?.clock.spans.findLast(({ kind }) => kind === "unknown")?.to.logMs;
    const listedFor = `${sound.map(({ name }) => name).join()} ${backups.length} ${setMs}`;
    const isFull = listedFor !== this.#listedFor || nowMs >= this.#fullDueMs;
    const hasChanged = await this.#followLogs(archive, { line, target, oldest: sound.at(-1), isFull }, signal);
    const logs = [...this.#logs.values()];

    const shown = this.#shown(archive, line);
    if (isFull || hasChanged) this.#windows = await windowsOf(shown, target.timeline, signal);
    else await this.#extend(shown, target.timeline, signal);
    if (isFull) {
      const count = this.#count();
      this.#listedFor = listedFor;
      this.#fullDueMs = nowMs + (count < ONE_PAGE ? 0 : count * MS_PER_SEGMENT.fullListing);
    }
    this.#record(backups);
    const isDone = this.#backups.hasCaughtUp && logs.every(({ hasCaughtUp }) => hasCaughtUp);
    const faults = [...logs.map(({ damage }) => damage), ...backups.map(({ name }) => this.#backups.faultOf(name))];
    this.#damage =
      faults.find((fault) => fault !== undefined) ?? this.#lackOfBase(line) ?? (isDone ? undefined : this.#damage);
    return isDone;
  }

  /** Moves the base, and returns the timeline and its ancestors from there on. */
  #neededOf(archive: Archive, { timeline, owner, windowFromMs }: ReadBackTarget): Needed[] {
    const unreadable = archive.unreadable.find((series) => series.owner === owner);
    if (unreadable !== undefined) throw new BackupStoreError(unreadable.reason);
    let branch = { index: Number.POSITIVE_INFINITY, logTimeMs: Number.POSITIVE_INFINITY };
    const line = lineOf(archive, timeline).map((each): Needed => {
      const { index: lastIndex, logTimeMs } = branch;
      const { index = 0, logTimeMs: parentMs = 0 } = each.parent ?? {};
      branch = { index: Math.min(index, lastIndex), logTimeMs: Math.min(parentMs, logTimeMs) };
      return { ...each, lastIndex, backups: each.backups.filter(({ timeMs }) => timeMs <= logTimeMs) };
    });
    if (line.length === 0)
      throw new BackupStoreError(`${archive.store.url("")} has no file of this cluster's timeline`);
    // Another schedule in the same folder removes its backups by its own rules.
    const isBase = (backup: StoredBackup, at: number): boolean =>
      (at > 0 || backup.owner === owner) && this.#backups.faultOf(backup.name) === undefined;
    const timesMs = line.flatMap(({ backups }, at) => backups.filter((each) => isBase(each, at))).map((b) => b.timeMs);
    const earlierMs = this.#progress.baseMs || (timesMs.at(-1) ?? 0);
    const baseMs = Math.max(earlierMs, timesMs.find((timeMs) => timeMs <= windowFromMs) ?? 0);
    this.#progress = { ...this.#progress, baseMs };
    return line
      .map((each) => ({ ...each, backups: each.backups.filter(({ timeMs }) => timeMs >= baseMs) }))
      .filter(({ backups }, at) => at === 0 || backups.length > 0);
  }

  /** Returns true if more than the end of a log has changed. */
  async #followLogs(
    archive: Archive,
    pass: { line: readonly Needed[]; target: ReadBackTarget; oldest: StoredBackup | undefined; isFull: boolean },
    signal: AbortSignal,
  ): Promise<boolean> {
    const { line, target, oldest, isFull } = pass;
    if (oldest === undefined) return true;
    const firstIndex = (await this.#indexOf(archive, oldest, signal)) + 1;
    const nowMs = this.#parts.clock.monotonicMs();
    const logs = new Map<string, LogReadBack>();
    let hasChanged = false;
    for (const { series, lastIndex } of line) {
      for (const { owner, mark } of series) {
        const begin = () =>
          new LogReadBack(segmentFolder(this.#store, owner), this.#parts.log, this.#progress.logs[owner]);
        const log = this.#logs.getOrInsertComputed(owner, begin);
        const signed = [(target.startIndex ?? Number.POSITIVE_INFINITY) + 1, mark?.position.index ?? 0] as const;
        const shipped = owner === target.owner ? signed : undefined;
        const passedMs = nowMs - this.#passMs;
        if (await log.pass({ needed: [firstIndex, lastIndex], shipped, isFull, passedMs }, signal)) hasChanged = true;
        logs.set(owner, log);
      }
    }
    [this.#logs, this.#passMs] = [logs, nowMs];
    return hasChanged;
  }

  /** The archive without the files that were not read back. */
  #shown(archive: Archive, line: readonly Needed[]): Archive {
    const rules = new Map<string, (segment: ListedSegment) => boolean>();
    for (const { series, backups } of line) {
      // A restore begins with the newest backup before its moment, so one that is of no use ends the window before it.
      const unusable = backups.filter((backup) => !this.#backups.isSound(backup));
      const isBlocked = ({ fromMs, toMs }: ListedSegment): boolean =>
        unusable.some(({ timeMs }) => fromMs <= timeMs && toMs >= timeMs - NAME_SLACK_MS);
      for (const { owner } of series) {
        const log = this.#logs.get(owner);
        rules.set(segmentFolder(this.#store, owner).url(""), (each) => log?.isSound(each) === true && !isBlocked(each));
      }
    }
    const shows = (folderUrl: string, name: string): boolean => {
      const segment = parseSegmentName(name);
      return segment !== undefined && rules.get(folderUrl)?.(segment) === true;
    };
    const timelines = line.map((each) => ({ ...each, backups: each.backups.filter((b) => this.#backups.isSound(b)) }));
    return { ...archive, timelines, store: new StoreView(this.#store, { shows }) };
  }

  /** Asks the resolver only about the time since the newest backup, which keeps the listing short. */
  async #extend(shown: Archive, id: string, signal: AbortSignal): Promise<void> {
    const [own] = shown.timelines;
    const newest = own?.backups[0];
    if (own === undefined || newest === undefined) return;
    const store = new StoreView(shown.store, { after: indexDigits(await this.#indexOf(shown, newest, signal)) });
    const tails = await windowsOf({ ...shown, store, timelines: [{ ...own, backups: [newest] }] }, id, signal);
    for (const tail of tails) {
      const at = this.#windows.findLastIndex(
        ({ owner, fromMs, toMs }) => owner === tail.owner && fromMs <= tail.fromMs && tail.fromMs <= toMs,
      );
      const window = this.#windows[at];
      this.#windows =
        window === undefined ? [...this.#windows, tail] : this.#windows.with(at, { ...window, toMs: tail.toMs });
    }
  }

  async #indexOf({ store, reader }: Archive, { name }: StoredBackup, signal: AbortSignal): Promise<number> {
    try {
      return (await reader.peek(store.read(name, signal))).position.index;
    } catch (error) {
      if (!(error instanceof BackupStoreError)) this.#backups.forget(name);
      throw error;
    }
  }

  #record(backups: readonly StoredBackup[]): void {
    const oldestUnsound = backups.findLastIndex((backup) => !this.#backups.isSound(backup));
    this.#progress = {
      baseMs: this.#progress.baseMs,
      soundUntilMs: backups[oldestUnsound + 1]?.timeMs ?? 0,
      logs: Object.fromEntries([...this.#logs].map(([owner, { progress }]) => [owner, progress])),
    };
  }

  /** Operators may remove the backups of an ancestor, which have earlier times than the branch. */
  #lackOfBase([own]: readonly Needed[]): string | undefined {
    const { baseMs } = this.#progress;
    if (baseMs <= (own?.parent?.logTimeMs ?? 0) || own?.backups.some(({ timeMs }) => timeMs === baseMs))
      return undefined;
    return `${this.#store.url("")} lacks the backup of ${new Date(baseMs).toISOString()}, with which the window begins`;
  }

  #count(): number {
    return [...this.#logs.values()].reduce((sum, { count }) => sum + count, 0);
  }

  /** Aborts the work if the store stays silent. */
  async #watched<T>(work: (signal: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T> {
    const { clock, timers } = this.#parts;
    const silence = new AbortController();
    const watch = (): void => {
      const leftMs = this.#answeredMs + PATIENCE_MS - clock.monotonicMs();
      if (leftMs > 0) cancel = timers.after(leftMs, watch);
      else silence.abort(new BackupStoreError(`${this.#store.url("")} does not answer`));
    };
    this.#answeredMs = clock.monotonicMs();
    let cancel = timers.after(PATIENCE_MS, watch);
    try {
      return await work(AbortSignal.any([signal, silence.signal]));
    } finally {
      cancel();
    }
  }
}

/** A window loses its last millisecond, because a segment that was not read back may have more entries of it. */
async function windowsOf(archive: Archive, id: string, signal: AbortSignal): Promise<TimelineWindow[]> {
  return (await restoreWindows(archive, id, signal))
    .map((window) => ({ ...window, toMs: window.toMs - 1 }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs);
}
