/**
 * The transaction of a request: it reads one snapshot and buffers writes until all are proposed as one command. Each
 * row that it reads is guarded: the command takes effect only if the row still has that revision, or is still absent.
 * So a committed transaction has the same effect as if it had run alone, at the moment of its commit.
 *
 * `peek` and `iterate` guard nothing: their rows may be outdated when the command applies. A transaction that depends
 * on a range first fences it (a row that every writer below the prefix guards) or reads the rows again with `get`. A
 * read-only transaction has no command and keeps no guards.
 */
import { assert, equalBytes, slabCopy } from "@strongroom/runtime";
import type { CommandDraft, Guard, Mutation } from "./command.ts";
import { commandBytes } from "./command-codec.ts";
import { TooLargeError } from "./errors.ts";
import { FEED_ROWS, feedPlaceholder } from "./feed-key.ts";
import { EPOCH_KEY, type KeyRange, mapKey, replicatedKeyProblem } from "./keys.ts";
import { LIMITS } from "./limits.ts";
import { type Pacer, STEPS_OF_A_ROW, type TransactionPacer, UNPACED } from "./pacer.ts";
import type { ReadSet } from "./read-set.ts";
import { ABSENT_REVISION, type Revision } from "./revision.ts";
import type { Row } from "./row.ts";
import type { KeyedRow, RowIterator, SnapshotReader } from "./store.ts";

/** A long transaction forgets the rows that it has read when they exceed this. */
export const KEPT_ROW_BYTES: number = 4 * LIMITS.rowBytes;
const ROWS_A_PAGE = 256;

export interface TransactionKind {
  readonly readOnly?: boolean;
  readonly contended?: boolean;
  readonly pacer?: TransactionPacer | undefined;
  readonly readSet?: Transaction["readSet"];
  readonly earlier?: Transaction["earlier"];
}

export class Transaction {
  /** True after `abandon`. */
  isAbandoned = false;
  /** Is charged for each row that is read. Iterators pause with it after each page. */
  pacer: TransactionPacer;
  /** True if the transaction has no command and keeps no guards. */
  readonly readOnly: boolean;
  /** True if an earlier run lost a conflict. Many exact guards are then worth more than a few broad ones. */
  readonly contended: boolean;
  /** Set if the snapshot may lack committed writes. A cache that answers in place of the snapshot notes its rows here. */
  readonly readSet: Pick<ReadSet, "row" | "all"> | undefined;
  /**
   * In a shared commit, the writes of the transactions before this one, by `mapKey`. They lie over the snapshot and may
   * never commit. A cache asks `seesUncommitted`.
   */
  readonly earlier: ReadonlyMap<string, Mutation> | undefined;
  /** True if this run must not follow the earlier writes, and is therefore discarded. */
  mustRunFirst = false;
  readonly #snapshot: SnapshotReader;
  /** By `mapKey`, whose order is the keys' own. */
  readonly #guards = new Map<string, Guard>();
  /** The rows read lately, so that each is decoded once and every caller gets the same object. */
  readonly #rows = new Map<string, Row | undefined>();
  #rowBytes = 0;
  readonly #writes = new Map<string, Mutation>();
  readonly #iterators = new Set<RowIterator>();
  #guarding: boolean;
  #epochs: Map<string, Guard> | undefined;
  #raftTerm: number | undefined;
  #appended = 0;
  #putBytes = 0;
  #ended = false;

  /** Reads `snapshot`, which the caller releases. */
  constructor(snapshot: SnapshotReader, options: TransactionKind = {}) {
    this.#snapshot = snapshot;
    this.pacer = options.pacer ?? UNPACED;
    this.readOnly = options.readOnly ?? false;
    this.contended = options.contended ?? false;
    this.readSet = options.readSet;
    this.earlier = options.earlier;
    this.#guarding = !this.readOnly;
  }

  /** The applied index of the snapshot. */
  get appliedIndex(): number {
    return this.#snapshot.appliedIndex;
  }

  /** True if there is something to commit. */
  get dirty(): boolean {
    return this.#writes.size > 0;
  }

  /**
   * True if reads can return writes that may never commit: the transaction's own, or the earlier ones of its shared commit.
   * No cache may keep what such a transaction reads (ADR 111).
   */
  get seesUncommitted(): boolean {
    return this.#writes.size > 0 || this.earlier !== undefined;
  }

  /** True if such a write covers the row whose key has this `mapKey`. No cache may answer for that row. */
  seesUncommittedAt(id: string): boolean {
    return this.#writes.has(id) || this.earlier?.has(id) === true;
  }

  /** Returns a transaction that reads only the snapshot, to fill a cache of rows that requests need after their first write. */
  committed(): Transaction {
    if (!this.seesUncommitted) return this;
    return new Transaction(this.#snapshot, { readOnly: true, pacer: this.pacer, readSet: this.readSet });
  }

  /** Reads and guards the row. A row that this transaction itself wrote has `ABSENT_REVISION` and needs no guard. */
  get(key: Uint8Array, id: string = mapKey(key)): Row | undefined {
    this.#assertRunning();
    const written = this.#writes.get(id);
    if (written !== undefined) return rowOf(written);
    const row = this.#read(id, key);
    if (this.#guarding && !this.#guards.has(id)) {
      const own = this.#ownKey(id, key);
      // An earlier write may be blind, as that of a fence is.
      const stored = this.earlier?.has(id) ? this.#snapshot.get(key) : row;
      this.#guards.set(
        id,
        stored ? { kind: "point", key: own, revision: stored.revision } : { kind: "absent", key: own },
      );
    }
    return row;
  }

  /** Guards a row like `get`, for a caller that already knows it: `row` is what the snapshot has at `key`. */
  know(key: Uint8Array, row: Row | undefined, id: string = mapKey(key)): void {
    if (this.earlier?.has(id)) this.mustRunFirst = true;
    if (!this.#rows.has(id)) {
      this.pacer.charge(STEPS_OF_A_ROW);
      this.#rows.set(id, row);
    }
    this.get(key, id);
  }

  /** Reads a row like `get`, without a guard. */
  peek(key: Uint8Array): Row | undefined {
    this.#assertRunning();
    const id = mapKey(key);
    const written = this.#writes.get(id);
    return written === undefined ? this.#read(id, key) : rowOf(written);
  }

  /** Guards the row as `get` would. The caller knows that it has this revision in the snapshot. */
  guard(key: Uint8Array, revision: Revision, id: string = mapKey(key)): void {
    this.#assertRunning();
    if (this.earlier?.has(id)) this.mustRunFirst = true;
    if (!this.#guarding || this.#guards.has(id) || this.#writes.has(id)) return;
    this.#guards.set(id, { kind: "point", key: this.#ownKey(id, key), revision });
  }

  /** The guard that holds while the row stays as it is in the snapshot, for `addGuard`. Takes ownership of `key`. */
  guardFor(key: Uint8Array): Guard {
    if (equalBytes(key, EPOCH_KEY)) return { kind: "epoch", revision: this.epochRevision() };
    this.readSet?.row(mapKey(key));
    const revision = this.#snapshot.get(key)?.revision;
    return revision === undefined ? { kind: "absent", key } : { kind: "point", key, revision };
  }

  /** Adds the guard of an epoch, even if this transaction raised it. `id` is the `mapKey` of the epoch's key. */
  addGuard(id: string, guard: Guard): void {
    this.#assertRunning();
    this.#epochs ??= new Map();
    if (!this.#epochs.has(id)) this.#epochs.set(id, guard);
  }

  /** True if `addGuard` was called with this id. */
  hasGuard(id: string): boolean {
    return this.#epochs?.has(id) === true;
  }

  /** Runs `read`, which must be synchronous, without guarding the rows that it reads. For rows that an epoch stands for. */
  unguarded<T>(read: () => T): T {
    const before = this.#guarding;
    this.#guarding = false;
    try {
      return read();
    } finally {
      this.#guarding = before;
    }
  }

  /** Takes ownership of `value`. Throws `TooLargeError`. */
  put(key: Uint8Array, term: number, value: Uint8Array): void {
    this.#assertWriting();
    if (value.length > LIMITS.rowBytes) {
      throw new TooLargeError(`a row may hold ${LIMITS.rowBytes} bytes, this one has ${value.length}`);
    }
    const id = mapKey(key);
    this.#putBytes += value.length;
    this.#writes.set(id, { kind: "put", key: this.#ownKey(id, key), term, value });
  }

  /** Writes a row like `put`, at the end of the feed. */
  append(term: number, value: Uint8Array): void {
    if (this.#appended >= FEED_ROWS) throw new TooLargeError("one request may add 256 rows to the change feed");
    this.put(feedPlaceholder(this.#appended++), term, value);
  }

  /** Throws `TooLargeError` once the writes exceed a command, for a transaction that could go on to fill the memory. */
  requireRoom(): void {
    if (this.#writes.size <= LIMITS.mutations && this.#putBytes <= LIMITS.commandBytes) return;
    throw new TooLargeError(`one request may write ${LIMITS.mutations} rows with ${LIMITS.commandBytes} bytes`);
  }

  /** Deletes the row if it exists. */
  delete(key: Uint8Array): void {
    this.#assertWriting();
    const id = mapKey(key);
    // The guard already ensures that there is nothing to delete.
    if (this.#guards.get(id)?.kind === "absent" && !this.earlier?.has(id)) this.#writes.delete(id);
    else this.#writes.set(id, { kind: "delete", key: this.#ownKey(id, key) });
  }

  /** Discards the writes, and declares that the body's result is no response: it needs no proof of a fresh state. */
  abandon(): void {
    this.discardWrites();
    this.isAbandoned = true;
  }

  /** Discards the writes but keeps the guards. For a refusal that is committed together with something else. */
  discardWrites(): void {
    this.#assertRunning();
    this.#writes.clear();
  }

  /** The revision of the snapshot's epoch row, without a guard. */
  epochRevision(): Revision {
    return this.#snapshot.get(EPOCH_KEY)?.revision ?? ABSENT_REVISION;
  }

  /** Makes the command fail unless it is proposed in the Raft term `term`. */
  guardRaftTerm(term: number): void {
    this.#assertRunning();
    assert(this.#raftTerm === undefined || this.#raftTerm === term, "a transaction belongs to one Raft term");
    this.#raftTerm = term;
  }

  /**
   * The rows of `range` in order, including this transaction's own writes before each `next`. Not guarded. The caller
   * closes it.
   */
  iterate(range: KeyRange): RowIterator {
    this.#assertRunning();
    this.readSet?.all();
    // The range would show the earlier writes, but not those of other workers that commit before them.
    if (this.earlier !== undefined) this.mustRunFirst = true;
    const stored = this.#snapshot.iterate(range, this.pacer);
    const base = this.earlier ? new MergedIterator(stored, range, this.earlier, UNPACED, () => {}) : stored;
    const iterator = new MergedIterator(base, range, this.#writes, this.pacer, (closed) =>
      this.#iterators.delete(closed),
    );
    this.#iterators.add(iterator);
    return iterator;
  }

  /** Yields the rows of `iterate` one at a time, and pauses after each. */
  async *rows(range: KeyRange): AsyncGenerator<KeyedRow> {
    await using iterator = this.iterate(range);
    for (let page = await iterator.next(ROWS_A_PAGE); page.length > 0; page = await iterator.next(ROWS_A_PAGE)) {
      for (const row of page) {
        yield row;
        const turn = this.pacer.step();
        if (turn !== undefined) await turn;
      }
    }
  }

  /** The command to commit: the term, the epochs, then each row once, in key order. Throws `TooLargeError`. */
  draft(): CommandDraft {
    const guards = inKeyOrder(this.#guards);
    if (this.#epochs !== undefined) guards.unshift(...this.#epochs.values());
    if (this.#raftTerm !== undefined) guards.unshift({ kind: "raft-term", term: this.#raftTerm });
    const draft = { guards, mutations: inKeyOrder(this.#writes) };
    commandBytes(draft);
    return draft;
  }

  /** Closes iterators that are still open. The transaction must not be used afterwards. Idempotent. */
  end(): Promise<void> | undefined {
    this.#ended = true;
    return this.#iterators.size === 0 ? undefined : this.#closeIterators();
  }

  async #closeIterators(): Promise<void> {
    for (const iterator of this.#iterators) await iterator.close();
  }

  #read(id: string, key: Uint8Array): Row | undefined {
    this.readSet?.row(id);
    let row = this.#rows.get(id);
    if (row === undefined && !this.#rows.has(id)) {
      this.pacer.charge(STEPS_OF_A_ROW);
      const written = this.earlier?.get(id);
      row = written === undefined ? this.#snapshot.get(key) : rowOf(written);
      this.#rowBytes += row?.value.length ?? 0;
      if (this.#rowBytes > KEPT_ROW_BYTES) {
        this.#rows.clear();
        this.#rowBytes = 0;
      }
      this.#rows.set(id, row);
    }
    return row;
  }

  /** A copy of `key`, shared by everything that refers to the row. */
  #ownKey(id: string, key: Uint8Array): Uint8Array {
    const guard = this.#guards.get(id);
    return guard?.kind === "point" || guard?.kind === "absent" ? guard.key : nameable(key);
  }

  #assertRunning(): void {
    assert(!this.#ended, "a transaction is used only while it runs");
  }

  #assertWriting(): void {
    this.#assertRunning();
    assert(!this.readOnly, "a transaction that writes runs in the mode write");
  }
}

/** A copy of a key that a command may name. Keys private to the replica can only be read with `peek`. */
function nameable(key: Uint8Array): Uint8Array {
  const problem = replicatedKeyProblem(key);
  assert(problem === undefined, problem ?? "");
  return slabCopy(key);
}

function rowOf(written: Mutation): Row | undefined {
  if (written.kind === "delete") return undefined;
  return { revision: ABSENT_REVISION, term: written.term, value: written.value };
}

function inKeyOrder<T>(byKey: ReadonlyMap<string, T>): T[] {
  const ordered: T[] = [];
  for (const id of [...byKey.keys()].sort()) ordered.push(byKey.get(id) as T);
  return ordered;
}

/** The snapshot's rows combined with a transaction's writes. */
class MergedIterator implements RowIterator {
  readonly #base: RowIterator;
  readonly #writes: ReadonlyMap<string, Mutation>;
  readonly #pacer: Pacer;
  readonly #onClosed: (closed: RowIterator) => void;
  readonly #start: string;
  readonly #end: string;
  /** Rows read from the snapshot and not returned yet. */
  #ahead: KeyedRow[] = [];
  #baseEnded = false;
  /** The lowest `mapKey` that may still follow. The lowest one above a key is that key with a zero byte. */
  #place: string;

  constructor(
    base: RowIterator,
    range: KeyRange,
    writes: ReadonlyMap<string, Mutation>,
    pacer: Pacer,
    onClosed: (closed: RowIterator) => void,
  ) {
    this.#base = base;
    this.#writes = writes;
    this.#pacer = pacer;
    this.#onClosed = onClosed;
    this.#start = mapKey(range.gte);
    this.#end = mapKey(range.lt);
    this.#place = this.#start;
  }

  async next(count: number): Promise<readonly KeyedRow[]> {
    assert(count > 0, "an iterator is asked for something");
    const own = this.#ownWrites();
    const rows: KeyedRow[] = [];
    let fetched = false;
    while (rows.length < count) {
      if (this.#ahead.length === 0 && !this.#baseEnded) {
        // A page of the snapshot bounds a page of this iterator.
        if (fetched && rows.length > 0) break;
        fetched = true;
        this.#ahead = (await this.#base.next(count)).toReversed();
        this.#baseEnded = this.#ahead.length === 0;
      }
      const stored = this.#ahead.at(-1);
      const written = own.at(-1);
      if (stored === undefined && written === undefined) break;
      const storedId = stored === undefined ? undefined : mapKey(stored.key);
      if (written === undefined || (storedId !== undefined && storedId < written.id)) {
        this.#ahead.pop();
        this.#place = `${storedId}\0`;
        rows.push(stored as KeyedRow);
        continue;
      }
      own.pop();
      if (storedId === written.id) this.#ahead.pop();
      this.#place = `${written.id}\0`;
      const row = rowOf(written.mutation);
      if (row !== undefined) rows.push({ key: written.mutation.key, row });
    }
    if (rows.length > 0) await this.#pacer.step(rows.length * STEPS_OF_A_ROW);
    return rows;
  }

  seek(key: Uint8Array): void {
    this.#base.seek(key);
    this.#ahead = [];
    this.#baseEnded = false;
    const id = mapKey(key);
    this.#place = id > this.#start ? id : this.#start;
  }

  async close(): Promise<void> {
    this.#onClosed(this);
    await this.#base.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The remaining writes in this range, the next one last. */
  #ownWrites(): { readonly id: string; readonly mutation: Mutation }[] {
    const own: { id: string; mutation: Mutation }[] = [];
    for (const [id, mutation] of this.#writes) {
      if (id >= this.#place && id < this.#end) own.push({ id, mutation });
    }
    return own.sort((a, b) => (a.id < b.id ? 1 : -1));
  }
}
