/**
 * Keeps the decoded rows below a key prefix, for walks that would otherwise decrypt all of them each time. A write only
 * marks its row, which the next walk reads from its own snapshot. So a walk yields exactly the rows of its snapshot.
 */
import { type Invalidation, mapKey, type Transaction } from "@strongroom/storage";

const ROWS_A_PAGE = 64;
/** An entry is dropped once it has more marks than this and than rows. Reading the range again takes about as long. */
const MARKS_MIN = 4096;
/** The memory of a row besides its value, and that of an entry without rows. */
const OVERHEAD_BYTES = 160;

export interface RangeRow<T> {
  /** The `mapKey` of the row. */
  readonly id: string;
  readonly value: T;
  /** The estimated memory of the value. */
  readonly bytes: number;
}

/** The rows below a prefix in one snapshot. */
export interface RangeSource<T> {
  readonly tx: Transaction;
  readonly prefix: Uint8Array;
  /** Whatever else the values depend on. An entry with another basis is read again. */
  readonly basis?: string;
  /** Yields all rows in the order of their keys. */
  readAll(): AsyncIterable<readonly RangeRow<T>[]>;
  /** Returns undefined if the row does not exist. Without this function, any write below the prefix outdates all values. */
  readonly readOne?: (key: Uint8Array) => RangeRow<T> | undefined;
}

interface Content<T> {
  /** The index of the snapshot that has these rows. */
  readonly index: number;
  readonly basis: string | undefined;
  readonly rows: readonly RangeRow<T>[];
  readonly bytes: number;
}

interface Entry<T> {
  /** Every write after this index is marked. */
  readonly markedAfter: number;
  /** The index of the last write of each changed row, by `mapKey`. */
  readonly marks: Map<string, number>;
  content?: Content<T>;
}

export class RangeCache<T> {
  readonly #maxBytes: number;
  /** By the `mapKey` of the prefix, the one used last at the end. */
  readonly #entries = new Map<string, Entry<T>>();
  readonly #prefixLengths = new Set<number>();
  #bytes = 0;
  /** The rows that running walks have collected for the cache. */
  #collectedBytes = 0;
  #reportedIndex = 0;
  /** The index of the last change of everything. */
  #clearedIndex = 0;

  /** A range that exceeds `maxBytes` by itself is read at each walk. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Yields the values in the order of their keys, and pauses between pages. They must not be changed. It guards nothing. */
  async *pages(source: RangeSource<T>): AsyncGenerator<readonly T[]> {
    source.tx.readSet?.all();
    const entry = source.tx.seesUncommitted ? undefined : this.#entryOf(source.prefix);
    const rows = entry && (await this.#updated(entry, source));
    if (rows === undefined) return yield* this.#read(entry, source);
    for (let at = 0; at < rows.length; at += ROWS_A_PAGE) {
      yield rows.slice(at, at + ROWS_A_PAGE).map(({ value }) => value);
      await source.tx.pacer.step(ROWS_A_PAGE);
    }
  }

  /** After a change of everything no value stays in memory, since its key may have been wiped. */
  onInvalidation(event: Invalidation): void {
    if (event.index > this.#reportedIndex) this.#reportedIndex = event.index;
    if (event.type === "all") this.#clearedIndex = this.#reportedIndex;
    if (this.#entries.size === 0) return;
    if (event.type === "all") for (const id of this.#entries.keys()) this.#drop(id);
    else for (const key of event.keys) this.#mark(key, event.index);
  }

  #entryOf(prefix: Uint8Array): Entry<T> {
    const id = mapKey(prefix);
    const known = this.#entries.get(id);
    const entry = known ?? { markedAfter: this.#reportedIndex, marks: new Map() };
    if (known === undefined) this.#bytes += OVERHEAD_BYTES;
    this.#prefixLengths.add(prefix.length);
    this.#entries.delete(id);
    this.#entries.set(id, entry);
    return entry;
  }

  /** Returns the entry's rows as the source's snapshot has them, or undefined if they must all be read. */
  async #updated(entry: Entry<T>, source: RangeSource<T>): Promise<readonly RangeRow<T>[] | undefined> {
    const { tx, basis, readOne } = source;
    const { content } = entry;
    if (content === undefined || content.basis !== basis || content.index > tx.appliedIndex) return undefined;
    // A write between the snapshot and the first walk has no mark. The rows then serve only further walks of that snapshot.
    if (content.index < entry.markedAfter) return content.index === tx.appliedIndex ? content.rows : undefined;
    if (entry.marks.size === 0) return content.rows;
    if (readOne === undefined) return undefined;
    const changed = new Map<string, RangeRow<T> | undefined>();
    // Another walk may remove marks during a pause.
    for (const id of Array.from(entry.marks.keys())) {
      const row = readOne(Buffer.from(id, "latin1"));
      changed.set(id, row);
      await tx.pacer.step(row?.bytes);
    }
    const rows = content.rows.filter(({ id }) => !changed.has(id));
    for (const row of changed.values()) if (row !== undefined) rows.push(row);
    rows.sort((a, b) => (a.id < b.id ? -1 : 1));
    await tx.pacer.step(rows.length);
    this.#keep(entry, source, rows);
    return rows;
  }

  /** Walks that run at once share one limit, so that their number does not multiply the memory. */
  async *#read(entry: Entry<T> | undefined, source: RangeSource<T>): AsyncGenerator<readonly T[]> {
    let rows: RangeRow<T>[] | undefined = entry && [];
    let bytes = 0;
    try {
      for await (const page of source.readAll()) {
        if (this.#collectedBytes + bytesOf(page) > this.#maxBytes) rows = undefined;
        rows?.push(...page);
        const added = rows === undefined ? -bytes : bytesOf(page);
        bytes += added;
        this.#collectedBytes += added;
        yield page.map(({ value }) => value);
        await source.tx.pacer.step(page.length);
      }
    } finally {
      this.#collectedBytes -= bytes;
    }
    if (entry !== undefined && rows !== undefined) this.#keep(entry, source, rows);
  }

  #keep(entry: Entry<T>, { tx, prefix, basis }: RangeSource<T>, rows: readonly RangeRow<T>[]): void {
    const index = tx.appliedIndex;
    const isOutdated = index < Math.max(entry.content?.index ?? 0, this.#clearedIndex);
    if (this.#entries.get(mapKey(prefix)) !== entry || isOutdated) return;
    const bytes = bytesOf(rows);
    this.#bytes += bytes - (entry.content?.bytes ?? 0);
    entry.content = { index, basis, rows, bytes };
    for (const [id, writtenAt] of entry.marks) if (writtenAt <= index) entry.marks.delete(id);
    for (const id of this.#entries.keys()) {
      if (this.#bytes <= this.#maxBytes) break;
      this.#drop(id);
    }
  }

  #mark(key: Uint8Array, index: number): void {
    for (const length of this.#prefixLengths) {
      const id = mapKey(key.subarray(0, length));
      const entry = this.#entries.get(id);
      if (entry === undefined) continue;
      entry.marks.set(mapKey(key), index);
      if (entry.marks.size > Math.max(MARKS_MIN, entry.content?.rows.length ?? 0)) this.#drop(id);
    }
  }

  #drop(id: string): void {
    this.#bytes -= OVERHEAD_BYTES + (this.#entries.get(id)?.content?.bytes ?? 0);
    this.#entries.delete(id);
  }
}

function bytesOf(rows: readonly RangeRow<unknown>[]): number {
  return rows.reduce((sum, { bytes }) => sum + OVERHEAD_BYTES + bytes, 0);
}
