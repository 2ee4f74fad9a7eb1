/**
 * The end of the log, in memory, which Raft reads without waiting for a disk. It holds entries from some index on that
 * are durable in the WAL. Followers that are slightly behind are served from here; those further behind get a snapshot.
 * Limited by bytes and by count; only applied entries are dropped. While no member lags, it is much shorter.
 */
import {
  CompactedError,
  type ConfState,
  type Entry,
  type HardState,
  type Index,
  type LogStorage,
  type Snapshot,
  type SnapshotMetadata,
  type Term,
  toIndex,
  UnavailableError,
} from "@strongroom/raft";
import { assert, NO_BYTES } from "@strongroom/runtime";

export interface LogTailLimits {
  readonly maxBytes: number;
  readonly maxEntries: number;
}

export interface LogTailStart {
  readonly hardState: HardState;
  /** The configuration as of the applied index: Raft applies the changes above it again. */
  readonly confState: ConfState;
  /** The entry before the first of `entries`. */
  readonly base: { readonly index: Index; readonly term: Term };
  readonly entries: readonly Entry[];
}

/** Approximate cost of an entry besides its data. */
const ENTRY_COST_BYTES = 96;

/** The part of the limits that applies to entries which every member has. */
const SHARED_SHARE = 1 / 16;

export class LogTail implements LogStorage {
  readonly limits: LogTailLimits;
  readonly #start: LogTailStart;
  /** Starts at `#baseIndex + 1`, without gaps. */
  #entries: Entry[];
  #baseIndex: number;
  #baseTerm: Term;
  #bytes = 0;
  #written: SnapshotMetadata;

  /** `written` describes the state in the table: the minimum that a snapshot sent now would contain. */
  constructor(start: LogTailStart, limits: LogTailLimits, written: SnapshotMetadata) {
    this.#start = start;
    this.limits = limits;
    this.#entries = [...start.entries];
    this.#baseIndex = start.base.index;
    this.#baseTerm = start.base.term;
    this.#written = written;
    for (const entry of start.entries) this.#bytes += entryCost(entry);
    assert(
      start.entries.every((entry, i) => entry.index === this.#baseIndex + 1 + i),
      "a recovered log has no gap",
    );
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#start.hardState, confState: this.#start.confState };
  }

  get bytes(): number {
    return this.#bytes;
  }

  entries(lo: Index, hi: Index, maxBytes: number): readonly Entry[] {
    if (lo <= this.#baseIndex) throw new CompactedError();
    if (lo > this.lastIndex()) throw new UnavailableError();
    const from = this.#position(lo);
    const end = Math.min(this.#position(hi), this.#entries.length);
    let bytes = 0;
    for (let to = from; to < end; to++) {
      bytes += 16 + (this.#entries[to] as Entry).data.length;
      if (bytes > maxBytes && to > from) return this.#entries.slice(from, to);
    }
    return this.#entries.slice(from, end);
  }

  term(index: Index): Term {
    if (index === this.#baseIndex) return this.#baseTerm;
    if (index < this.#baseIndex) throw new CompactedError();
    const entry = this.#entries[this.#position(index)];
    if (entry === undefined) throw new UnavailableError();
    return entry.term;
  }

  firstIndex(): Index {
    return toIndex(this.#baseIndex + 1);
  }

  lastIndex(): Index {
    return toIndex(this.#baseIndex + this.#entries.length);
  }

  snapshot(): Snapshot {
    const metadata = this.#written;
    assert(metadata.index >= this.#baseIndex, "what was compacted away has been applied and written");
    return { metadata, data: NO_BYTES };
  }

  /** The table now includes everything up to here. */
  setWritten(written: SnapshotMetadata): void {
    this.#written = written;
  }

  /** Adds durable entries; they replace all from their first index on. */
  append(entries: readonly Entry[]): void {
    // Entries at or below the base were compacted after they were applied, so they are equal.
    const above = entries.filter((entry) => entry.index > this.#baseIndex);
    const first = above[0];
    if (first === undefined) return;
    const at = this.#position(first.index);
    assert(at <= this.#entries.length, "an append leaves no gap");
    for (const gone of this.#entries.splice(at)) this.#bytes -= entryCost(gone);
    for (const entry of above) {
      this.#entries.push(entry);
      this.#bytes += entryCost(entry);
    }
  }

  /** A snapshot replaced the log, which continues above it. */
  reset(metadata: SnapshotMetadata): void {
    this.#entries = [];
    this.#bytes = 0;
    this.#baseIndex = metadata.index;
    this.#baseTerm = metadata.term;
    this.#written = metadata;
  }

  /** Drops the oldest entries up to `applied` if there are more than the limits allow, down to half of them. Returns them. */
  trim(applied: Index): readonly Entry[] {
    return this.#trim(applied, this.limits);
  }

  /** Works like `trim` with much lower limits, for the entries that every member has applied. */
  trimShared(appliedByAll: Index): readonly Entry[] {
    const { maxBytes, maxEntries } = this.limits;
    return this.#trim(appliedByAll, { maxBytes: maxBytes * SHARED_SHARE, maxEntries: maxEntries * SHARED_SHARE });
  }

  #trim(applied: Index, { maxBytes, maxEntries }: LogTailLimits): readonly Entry[] {
    if (this.#bytes <= maxBytes && this.#entries.length <= maxEntries) return [];
    let gone = 0;
    for (const entry of this.#entries) {
      const few = this.#entries.length - gone <= maxEntries / 2;
      if (entry.index > applied || (few && this.#bytes <= maxBytes / 2)) break;
      this.#bytes -= entryCost(entry);
      this.#baseIndex = entry.index;
      this.#baseTerm = entry.term;
      gone++;
    }
    return this.#entries.splice(0, gone);
  }

  #position(index: number): number {
    return index - this.#baseIndex - 1;
  }
}

/** The approximate memory of an entry, in bytes. */
export function entryCost(entry: Entry): number {
  return entry.data.length + ENTRY_COST_BYTES;
}
