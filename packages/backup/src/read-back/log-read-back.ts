/** Which entries of one owner's log were read back, and which should have been there. Memory grows only with the gaps. */
import { DAY_MS, MIB } from "@strongroom/runtime";
import type { CommittedLog } from "../log/committed-log.ts";
import { isSamePosition, type LogPosition } from "../log/log-position.ts";
import { segmentSignature } from "../log/segment.ts";
import { type ListedSegment, listSegments } from "../log/segment-name.ts";
import { readSegment } from "../log/segment-reader.ts";
import type { BackupStore } from "../store/backup-store.ts";
import { FileDamagedError } from "../timelines/signed-file.ts";
import { checkFile } from "./file-check.ts";
import { covers, difference, type IndexRange, type IndexRanges, withoutRange, withRange } from "./index-ranges.ts";

export type LogVerifier = Pick<CommittedLog, "positionAfter" | "verify">;

export interface LogProgress {
  /** The entries that were read back. */
  readonly sound: IndexRanges;
  /** The entries that the store has had, or was given. */
  readonly owed: IndexRanges;
}

export interface LogPass {
  /** The entries that the window needs: those after its first backup, and for an ancestor up to its branch. */
  readonly needed: IndexRange;
  /** The entries that the shipper has signed for. Undefined for another's log, whose owner may remove any file. */
  readonly shipped: IndexRange | undefined;
  /** Lists all segments, and reads those again that were of no use. Otherwise it lists only the new ones. */
  readonly isFull: boolean;
  /** The time since the last pass. */
  readonly passedMs: number;
}

/** A segment, and the one that is listed before it. */
type Unread = readonly [segment: ListedSegment, previous: ListedSegment | undefined];

const PASS_LIMIT = { segments: 2_000, bytes: 16 * MIB } as const;
/** Old segments are read again at this pace, or as fast as it takes to read each once a day. */
const REREAD_EVERY_MS = 2_000;
const MAX_RECORDED_RANGES = 32;

export class LogReadBack {
  /** The number of segments at the last full pass. */
  count = 0;
  /** False while listed segments wait to be read. */
  hasCaughtUp = false;
  /** Says what the log lacks. */
  damage: string | undefined;
  readonly #folder: BackupStore;
  readonly #verifier: LogVerifier;
  #sound: IndexRanges;
  #owed: IndexRanges;
  /** The segments up to this index were tried since the last full pass. */
  #triedIndex = 0;
  #rereadIndex = 0;
  /** The newest segment that was found damaged. */
  #fault: { readonly range: IndexRange; readonly reason: string } | undefined;

  constructor(folder: BackupStore, verifier: LogVerifier, progress: LogProgress = { sound: [], owed: [] }) {
    this.#folder = folder;
    this.#verifier = verifier;
    this.#sound = progress.sound;
    this.#owed = progress.owed;
  }

  get progress(): LogProgress {
    return { sound: this.#sound.slice(-MAX_RECORDED_RANGES), owed: this.#owed.slice(-MAX_RECORDED_RANGES) };
  }

  isSound(segment: ListedSegment): boolean {
    return covers(this.#sound, rangeOf(segment));
  }

  /** Reads a limited number of segments. Returns true if more than the log's end has changed. Throws `BackupStoreError`. */
  async pass(pass: LogPass, signal: AbortSignal): Promise<boolean> {
    const { needed, shipped } = pass;
    const [before, wasBehind] = [this.#sound, !this.hasCaughtUp];
    const { unread, isAll, lastIndex } = await this.#list(pass, signal);
    const triedIndex = await this.#read(unread, signal);
    this.hasCaughtUp = isAll && triedIndex === unread.at(-1)?.[0].lastIndex;
    this.#triedIndex = this.hasCaughtUp ? lastIndex : (triedIndex ?? this.#triedIndex);
    if (this.hasCaughtUp) {
      await this.#reread(pass, new Set(unread.map(([{ name }]) => name)), signal);
      this.#owed = withoutRange(withRange(this.#owed, shipped ?? NONE), [0, needed[0] - 1]);
      this.damage = this.#describe(difference(this.#owed, this.#sound).findLast(([first]) => first <= needed[1]));
    }
    return difference(before, this.#sound).length > 0 || (wasBehind && this.hasCaughtUp);
  }

  async #list({ needed: [first, last], shipped, isFull }: LogPass, signal: AbortSignal) {
    const fromIndex = isFull ? first : Math.max(first, this.#triedIndex);
    const unread: Unread[] = [];
    let listed: IndexRanges = [];
    let previous: ListedSegment | undefined;
    let [count, isAll] = [0, true];
    for await (const segment of listSegments(this.#folder, fromIndex - 1, signal)) {
      if (segment.firstIndex > last) break;
      if ((isFull || segment.lastIndex > this.#triedIndex) && !this.isSound(segment)) {
        isAll = unread.length < PASS_LIMIT.segments;
        if (isAll) unread.push([segment, previous]);
        else if (!isFull) break;
      }
      [listed, previous] = [withRange(listed, rangeOf(segment)), segment];
      count++;
    }
    if (isFull) {
      this.count = count;
      this.#sound = difference(this.#sound, difference(this.#sound, listed));
    }
    this.#owed = listed.reduce(withRange, isFull && shipped === undefined ? [] : this.#owed);
    return { unread, isAll, lastIndex: previous?.lastIndex ?? (isFull ? 0 : this.#triedIndex) };
  }

  /** Files rot, and a listing does not show that. */
  async #reread({ needed, passedMs }: LogPass, justRead: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const wanted = Math.ceil(passedMs * Math.max(1 / REREAD_EVERY_MS, this.count / DAY_MS));
    const unread: Unread[] = [];
    let previous: ListedSegment | undefined;
    let isAtEnd = true;
    for await (const segment of listSegments(this.#folder, Math.max(needed[0], this.#rereadIndex) - 1, signal)) {
      if (segment.firstIndex > needed[1] || segment.lastIndex > this.#triedIndex) break;
      isAtEnd = unread.length < Math.min(wanted, PASS_LIMIT.segments);
      if (!isAtEnd) break;
      if (segment.lastIndex > this.#rereadIndex && !justRead.has(segment.name)) unread.push([segment, previous]);
      previous = segment;
    }
    const triedIndex = await this.#read(unread, signal);
    this.#rereadIndex = isAtEnd && triedIndex === unread.at(-1)?.[0].lastIndex ? 0 : (triedIndex ?? this.#rereadIndex);
  }

  /** Returns the last index of the last segment that it has tried. */
  async #read(unread: readonly Unread[], signal: AbortSignal): Promise<number | undefined> {
    let last: { readonly segment: ListedSegment; readonly end: LogPosition | undefined } | undefined;
    let bytes = 0;
    for (const [segment, previous] of unread) {
      const end = previous === last?.segment ? last?.end : await this.#endOf(previous, signal);
      const check = await this.#check(segment, end, signal);
      const range = rangeOf(segment);
      this.#sound = check.kind === "sound" ? withRange(this.#sound, range) : withoutRange(this.#sound, range);
      if (check.kind === "damaged") this.#fault = { range, reason: check.reason };
      last = { segment, end: check.kind === "sound" ? check.content.after : undefined };
      bytes += check.kind === "sound" ? check.content.bytes : 0;
      if (bytes > PASS_LIMIT.bytes) break;
    }
    return last?.segment.lastIndex;
  }

  async #endOf(segment: ListedSegment | undefined, signal: AbortSignal): Promise<LogPosition | undefined> {
    const check = segment && this.isSound(segment) ? await this.#check(segment, undefined, signal) : undefined;
    return check?.kind === "sound" ? check.content.after : undefined;
  }

  /** `known` is a position that the log must pass through. */
  #check({ name }: ListedSegment, known: LogPosition | undefined, signal: AbortSignal) {
    const read = async (): Promise<{ readonly after: LogPosition; readonly bytes: number }> => {
      const segment = await readSegment(this.#folder, { name }, signal);
      const { before, after, entries } = segment;
      const at = (index: number) => this.#verifier.positionAfter(before, entries.slice(0, index - before.index));
      if (!isSamePosition(at(after.index), after) || !this.#verifier.verify(segmentSignature(segment))) {
        throw new FileDamagedError("it was changed after it was signed");
      }
      if (known !== undefined && known.index >= before.index && !isSamePosition(at(known.index), known)) {
        throw new FileDamagedError("it continues another history");
      }
      return { after, bytes: entries.reduce((sum, { data }) => sum + data.length, 0) };
    };
    return checkFile({ store: this.#folder, name }, read, signal);
  }

  #describe(lost: IndexRange | undefined): string | undefined {
    if (lost === undefined) return undefined;
    const [[first, last], fault] = [lost, this.#fault];
    if (fault !== undefined && fault.range[0] <= last && fault.range[1] >= first) return fault.reason;
    return `no usable segment in ${this.#folder.url("")} has the entry ${first}`;
  }
}

const NONE: IndexRange = [1, 0];

function rangeOf({ firstIndex, lastIndex }: ListedSegment): IndexRange {
  return [firstIndex, lastIndex];
}
