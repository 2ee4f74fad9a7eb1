/**
 * Copies the committed log to a folder of segments, on the leader, and signs how far that is complete. It only reads the
 * log, so a store that is away delays no write. Committed entries are the same on all nodes, so the shippers of two leaders
 * may overlap. All I/O and time come in by constructor.
 */
import { asError, present, sleep, type Timers } from "@strongroom/runtime";
import { BackupStoreError } from "../store/backup-store.ts";
import { type ClockHistory, type ClockReading, withFirstReading, withNextReading } from "../timelines/clock-history.ts";
import { encodeMark, listMarks, MARK_EVERY_MS, type Mark, markFileName, markFolder } from "../timelines/mark.ts";
import { once } from "../timelines/small-files.ts";
import { type Branch, idBytes, type OwnedRecord, recordTimeline } from "../timelines/timeline-record.ts";
import { type ArchiveEndParts, findArchiveEnd, findBranch } from "./archive-end.ts";
import { isSamePosition, type LogPosition } from "./log-position.ts";
import { encodeSegment, type LogEntry, segmentMacInput } from "./segment.ts";
import { segmentFileName, segmentFolder } from "./segment-name.ts";

export interface LogShipperOptions extends OwnedRecord {
  /** Earlier entries are not needed, because a backup follows this position. */
  readonly start: LogPosition;
  /** False while a member cannot read segments with a mark. */
  readonly embedsMarks: boolean;
  /** The least time between two segments that are not full. */
  readonly intervalMs?: number;
  readonly segmentBytes?: number;
  readonly markEveryMs?: number;
}

export interface LogShipperParts extends ArchiveEndParts {
  readonly timers: Pick<Timers, "after" | "every">;
  /** The log time and the present, in whole milliseconds, and a time for durations. */
  readonly clock: () => TimedReading;
}

/** `lost`: the node lacks the entries that continue the archive. `diverged`: the archive has entries of another history. */
export type ShipperEnd = { readonly kind: "stopped" | "lost" } | { readonly kind: "diverged"; readonly branch: Branch };

type TimedReading = ClockReading & { readonly monotonicMs: number };
type Outcome = ShipperEnd | { readonly kind: "idle" | "shipped" | "more" | "failed" };

const INTERVAL_MS = 2_000;
/** The thread that serves requests hashes a segment in one piece. */
const SEGMENT_BYTES = 4 * 1024 * 1024;
const ATTEMPT_MS = 30_000;
const CONFIRM_MS = 2_000;
const CLOCK_WATCH_MS = 1_000;
/** A reader may have listed the one before the newest, or find the newest damaged. */
const MARKS_KEPT = 2;

export class LogShipper {
  readonly #options: LogShipperOptions;
  readonly #parts: LogShipperParts;
  #position: LogPosition | undefined;
  /** The end of the archive when this shipper took it over. */
  #takenOverAt: LogPosition | undefined;
  /** After a failure the store may have the segment nevertheless, so it is asked again. */
  #mustList = true;
  #waitingSinceMs: number | undefined;
  /** The time of the first notice since the log was last read. */
  #notifiedMs: number | undefined;
  #error: string | undefined;
  #hasCaughtUp = false;
  /** Undefined until the archive's newest mark has been read. */
  #clock: ClockHistory | undefined;
  #readAtMs = 0;
  /** The monotonic time at which the next mark is due. */
  #markDueMs = Number.NEGATIVE_INFINITY;
  #ending: { readonly closes: boolean } | undefined;
  readonly #hurry = new AbortController();
  #wake = (): void => {};

  constructor(options: LogShipperOptions, parts: LogShipperParts) {
    this.#options = options;
    this.#parts = parts;
    this.notify();
  }

  /** The end of the archive. Undefined until the store has been listed. */
  get position(): LogPosition | undefined {
    return this.#position;
  }

  /** The log time since which an entry or a mark waits for the store, if one does. */
  get waitingSinceMs(): number | undefined {
    return this.#waitingSinceMs ?? this.#notifiedMs;
  }

  /** True once this shipper has reached the end of the log. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /** The reason why the last attempt failed, if it did. */
  get error(): string | undefined {
    return this.#error;
  }

  /** Reports that the node has applied entries. Without this call the shipper asks log and store only for its marks. */
  notify(): void {
    const { logMs } = this.#watchClock();
    if (this.#notifiedMs !== undefined) return;
    this.#notifiedMs = logMs;
    this.#wake();
  }

  /**
   * Makes `run` ship the rest at once, write a last mark, and end. It gives up at the first failure. `closes`: the caller
   * knows that the cluster acknowledges no further write.
   */
  finish(ending: { readonly closes: boolean }): void {
    this.#ending = ending;
    this.#hurry.abort();
    this.#wake();
  }

  /** Ships until `signal` is aborted, until `finish`, or until this node cannot continue the archive. Never rejects. */
  async run(signal: AbortSignal): Promise<ShipperEnd> {
    const { timers } = this.#parts;
    const pause = AbortSignal.any([signal, this.#hurry.signal]);
    signal.addEventListener("abort", () => this.#wake(), { once: true });
    const stopWatching = timers.every(CLOCK_WATCH_MS, () => {
      if (this.#watchClock().monotonicMs >= this.#markDueMs) this.notify();
    });
    try {
      while (!signal.aborted) {
        const isLast = this.#ending !== undefined;
        if (this.waitingSinceMs === undefined && !isLast) {
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
          continue;
        }
        const interval = sleep(timers, this.#options.intervalMs ?? INTERVAL_MS, pause);
        const outcome = await this.#attempt(signal);
        if (outcome.kind === "lost" || outcome.kind === "diverged") return outcome;
        // An entry that was on its way may have been applied during the last attempt.
        const isOvertaken =
          this.#ending?.closes === true && this.#notifiedMs !== undefined && outcome.kind !== "failed";
        if (isLast && outcome.kind !== "more" && !isOvertaken) break;
        if (outcome.kind === "shipped" || outcome.kind === "failed") await interval;
      }
      return { kind: "stopped" };
    } finally {
      stopWatching();
    }
  }

  /** Awaits a call that ignores its signal too: each call to a folder that hangs takes a thread of the process. */
  async #attempt(signal: AbortSignal): Promise<Outcome> {
    const attempt = new AbortController();
    const abort = (): void => attempt.abort(new BackupStoreError("the store does not answer"));
    const cancel = this.#parts.timers.after(ATTEMPT_MS, abort);
    signal.addEventListener("abort", abort);
    try {
      const outcome = await this.#step(attempt.signal);
      this.#error = undefined;
      return outcome;
    } catch (error) {
      this.#mustList = true;
      this.#waitingSinceMs ??= this.#parts.clock().logMs;
      this.#error = asError(attempt.signal.aborted ? attempt.signal.reason : error).message;
      return { kind: "failed" };
    } finally {
      cancel();
      signal.removeEventListener("abort", abort);
    }
  }

  /** Looks at the store before each mark's file too, so a second writer of this timeline is found within that time. */
  async #step(signal: AbortSignal): Promise<Outcome> {
    const ending = this.#ending;
    const isMarkDue = ending !== undefined || this.#parts.clock().monotonicMs >= this.#markDueMs;
    this.#waitingSinceMs = this.waitingSinceMs;
    const position = this.#mustList || isMarkDue ? await this.#findEnd(signal) : this.#position;
    if (position === undefined) return { kind: "diverged", branch: await this.#findBranch(signal) };
    this.#mustList = false;
    return this.#ship(position, { isMarkDue, closes: ending?.closes ?? false }, signal);
  }

  /** Returns undefined if the archive has entries of another history. */
  async #findEnd(signal: AbortSignal): Promise<LogPosition | undefined> {
    const { store, log, clock } = this.#parts;
    const { record, owner, start } = this.#options;
    const known = this.#position ?? start;
    const end = await findArchiveEnd(this.#parts, { record, owner, afterIndex: known.index }, signal);
    if (end.kind === "foreign") return undefined;
    if (this.#clock === undefined) {
      await recordTimeline(store, { record, owner }, log, signal);
      const { monotonicMs, ...reading } = clock();
      const earlier = end.mark && { clock: end.mark.clock, lastEntryMs: end.mark.position.logTimeMs };
      [this.#clock, this.#readAtMs] = [withFirstReading(earlier, reading), monotonicMs];
    }
    this.#position = end.position ?? known;
    this.#takenOverAt ??= this.#position;
    return this.#position;
  }

  /** After this shipper has written beside another, the segments since it took over may be of either. */
  async #findBranch(signal: AbortSignal): Promise<Branch> {
    if (this.#takenOverAt === undefined) return findBranch(this.#parts, this.#options, signal);
    return { index: this.#takenOverAt.index, logTimeMs: this.#takenOverAt.logTimeMs };
  }

  async #ship(
    before: LogPosition,
    { isMarkDue, closes }: { readonly isMarkDue: boolean; readonly closes: boolean },
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { log } = this.#parts;
    this.#notifiedMs = undefined;
    // The time is read first: what was acknowledged before it is applied here once the confirmation has come.
    const { logMs, monotonicMs } = this.#watchClock();
    const isConfirmed = await this.#isConfirmed();
    const { keptAfter, applied, entries } = await log.read(before.index, this.#options.segmentBytes ?? SEGMENT_BYTES);
    if (before.index < keptAfter) return { kind: "lost" };
    const position = log.positionAfter(before, entries);
    const isAll = position.index >= applied.index;
    if (isAll && !isSamePosition(position, applied)) return { kind: "lost" };
    // Without a confirmation, committed entries still prove everything up to the last of them.
    const completeMs = Math.max(position.logTimeMs, isAll && isConfirmed ? logMs : 0);
    const mark = { position, completeMs, isClosing: false, clock: this.#watchedClock() };
    if (entries.length > 0) await this.#writeSegment({ before, entries, mark }, signal);
    this.#position = position;
    if (!isAll) {
      this.#waitingSinceMs = position.logTimeMs;
      return { kind: "more" };
    }
    if (isMarkDue && !isConfirmed) throw new BackupStoreError("this node could not confirm that it leads");
    if (isMarkDue) {
      await this.#writeMark({ ...mark, isClosing: closes }, signal);
      this.#markDueMs = monotonicMs + (this.#options.markEveryMs ?? MARK_EVERY_MS);
    }
    this.#waitingSinceMs = undefined;
    this.#hasCaughtUp = true;
    return { kind: entries.length > 0 ? "shipped" : "idle" };
  }

  /** A leader without a quorum gets no answer, and still ships what is committed. */
  async #isConfirmed(): Promise<boolean> {
    const { confirm, timers } = this.#parts;
    const answer = Promise.withResolvers<boolean>();
    const cancel = timers.after(CONFIRM_MS, () => answer.resolve(false));
    confirm().then(
      () => answer.resolve(true),
      () => answer.resolve(false),
    );
    return answer.promise.finally(cancel);
  }

  async #writeSegment(
    { before, entries, mark }: { before: LogPosition; entries: readonly LogEntry[]; mark: Mark },
    signal: AbortSignal,
  ): Promise<void> {
    const { store, log } = this.#parts;
    const { record, owner, embedsMarks } = this.#options;
    const header = { clusterId: idBytes(record.clusterId), before, after: mark.position };
    const markFile = embedsMarks ? encodeMark({ ...mark, record, owner }, log) : undefined;
    const file = encodeSegment({ ...header, ...log.sign(segmentMacInput(header)), entries }, markFile);
    await segmentFolder(store, owner).write(segmentFileName(header), once(file), signal);
  }

  async #writeMark(mark: Mark, signal: AbortSignal): Promise<void> {
    const { store, log } = this.#parts;
    const { record, owner } = this.#options;
    const [folder, name] = [markFolder(store, owner), markFileName(mark)];
    const earlier = await listMarks(folder, signal);
    if (earlier.includes(name)) return;
    await folder.write(name, once(encodeMark({ ...mark, record, owner }, log)), signal);
    try {
      for (const old of earlier.filter((each) => each < name).slice(MARKS_KEPT - 1)) await folder.remove(old, signal);
    } catch {
      // A key that may not delete still archives. The removal of old backups reports it.
    }
  }

  /** Reads the clocks, and adds the reading to their history. */
  #watchClock(): TimedReading {
    const now = this.#parts.clock();
    const { monotonicMs, logMs, wallMs } = now;
    this.#clock &&= withNextReading(this.#clock, { logMs, wallMs }, monotonicMs - this.#readAtMs);
    this.#readAtMs = monotonicMs;
    return now;
  }

  #watchedClock(): ClockHistory {
    this.#watchClock();
    return present(this.#clock, "the archive's end was found");
  }
}
