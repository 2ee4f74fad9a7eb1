/**
 * The store for background work: every commit is bound to the Raft term in which the work began. What a leader started
 * is therefore rejected once another node leads, wherever the work continues.
 */
import {
  compareKeys,
  type KeyedRow,
  type KeyRange,
  type ReplicatedStore,
  runTransaction,
  Transaction,
  type TransactionPacer,
  UNPACED,
  type WaitOptions,
} from "@strongroom/storage";
import { firstRows } from "../common/first-rows.ts";
import { enterNamespace, type Namespace, ROOT_NAMESPACE } from "../common/namespace.ts";

/** For one command or read. If the cluster takes longer than this, background work is not urgent. */
const DEADLINE_MS = 10_000;
const ROWS_COUNTED_AT_ONCE = 64;
const ROWS_DELETED_AT_ONCE = 512;

interface Counted {
  next(count: number): Promise<readonly unknown[]>;
}

export class LeaderStore {
  /** The Raft term in which this work began. */
  readonly raftTerm: number;
  readonly signal: AbortSignal;
  readonly #store: ReplicatedStore;
  #namespace = ROOT_NAMESPACE;
  #pacerOf: () => TransactionPacer = () => UNPACED;

  constructor(store: ReplicatedStore, signal: AbortSignal, raftTerm: number = store.raftTerm()) {
    this.#store = store;
    this.raftTerm = raftTerm;
    this.signal = signal;
  }

  /** The same work, with transactions that are bound to `namespace`. */
  in(namespace: Namespace): LeaderStore {
    const store = new LeaderStore(this.#store, this.signal, this.raftTerm);
    store.#namespace = namespace;
    store.#pacerOf = this.#pacerOf;
    return store;
  }

  /** The same work. Each of its transactions takes its pacer from `pacerOf`. */
  pacedBy(pacerOf: () => TransactionPacer): LeaderStore {
    const store = this.in(this.#namespace);
    store.#pacerOf = pacerOf;
    return store;
  }

  /** False once this node no longer leads in the term, or is closing. */
  isCurrent(): boolean {
    return !this.signal.aborted && this.#store.isLeaderNode() && this.#store.raftTerm() === this.raftTerm;
  }

  /** The log time, which alone decides what has expired. */
  nowMs(): number {
    return this.#store.logTimeMs();
  }

  /** The time that most voters' clocks show. */
  presentMs(): number {
    return this.#store.presentMs();
  }

  /** Returns a time for measuring durations. */
  monotonicMs(): number {
    return this.#store.clock.monotonicMs();
  }

  /**
   * Commits one command, guarded by the term. Throws `LeadershipLostError` if the term is over, otherwise like
   * `runTransaction`. The body may run several times.
   */
  async write<T>(body: (tx: Transaction) => Promise<T> | T): Promise<T> {
    const guarded = (tx: Transaction): Promise<T> | T => {
      tx.guardRaftTerm(this.raftTerm);
      return body(enterNamespace(tx, this.#namespace));
    };
    return (await runTransaction(this.#store, guarded, { mode: "write", pacer: this.#pacerOf(), ...this.#wait() }))
      .result;
  }

  /** Reads a state at least as new as this call. */
  async read<T>(body: (tx: Transaction) => Promise<T> | T): Promise<T> {
    const bound = (tx: Transaction): Promise<T> | T => body(enterNamespace(tx, this.#namespace));
    return (await runTransaction(this.#store, bound, { mode: "read", pacer: this.#pacerOf(), ...this.#wait() })).result;
  }

  /**
   * Works like `read`, but from this node's own state, which may be old: for finding work that `write` then reads
   * again.
   */
  async readLocally<T>(body: (tx: Transaction) => Promise<T> | T): Promise<T> {
    const snapshot = this.#store.localSnapshot();
    const tx = new Transaction(snapshot, { readOnly: true, pacer: this.#pacerOf() });
    try {
      return await body(enterNamespace(tx, this.#namespace));
    } finally {
      await tx.end();
      snapshot.release();
    }
  }

  /** Deletes the rows of a range that gets no new ones, in commands of limited size. Returns their number. */
  async deleteRange(range: KeyRange): Promise<number> {
    let deleted = 0;
    for (;;) {
      const rows = await this.rows(range, ROWS_DELETED_AT_ONCE);
      if (rows.length === 0) return deleted;
      await this.write((tx) => {
        for (const { key } of rows) tx.delete(key);
      });
      deleted += rows.length;
    }
  }

  /**
   * The first rows of `range`, at most `count` and possibly fewer, from a state at least as new as this call; none at
   * the end of the range.
   */
  async rows(range: KeyRange, count: number): Promise<readonly KeyedRow[]> {
    return firstRows(await this.#store.linearizableSnapshot(this.#wait()), range, count);
  }

  /**
   * The ranges that have rows, in one state at least as new as this call. A range next to many deleted rows is slow to
   * read, because the store skips them one by one; so adjacent ranges without rows between them share one read.
   */
  async filled(ranges: readonly KeyRange[]): Promise<ReadonlySet<KeyRange>> {
    const ordered = ranges.toSorted((a, b) => compareKeys(a.gte, b.gte));
    const filled = new Set<KeyRange>();
    const [first, last] = [ordered[0], ordered.at(-1)];
    if (first === undefined || last === undefined) return filled;
    using snapshot = await this.#store.linearizableSnapshot(this.#wait());
    await using rows = snapshot.iterate({ gte: first.gte, lt: last.lt });
    let next: Uint8Array | undefined;
    for (const range of ordered) {
      if (next === undefined || compareKeys(next, range.gte) < 0) {
        rows.seek(range.gte);
        next = (await rows.next(1))[0]?.key;
        if (next === undefined) break;
      }
      if (compareKeys(next, range.lt) < 0) filled.add(range);
    }
    return filled;
  }

  /** Returns an object that stays the same as long as the state that `localRows` reads. */
  localState(): object {
    const snapshot = this.#store.localSnapshot();
    snapshot.release();
    return snapshot;
  }

  /** Works like `rows`, but from the state that `readLocally` reads. */
  localRows(range: KeyRange, count: number): Promise<readonly KeyedRow[]> {
    return firstRows(this.#store.localSnapshot(), range, count);
  }

  /**
   * Counts the rows of `range` in this node's own state, which may be old; stops early if `signal` is aborted. From
   * `many` on, the rows are read from an image, which is as old as the last flush. They are read in small groups, since
   * thousands of objects would survive several young-generation collections and enlarge the heap permanently.
   */
  async countLocal(range: KeyRange, many: number): Promise<number> {
    const snapshot = this.#store.localSnapshot();
    const few = snapshot.iterate(range);
    let counted: number;
    try {
      counted = await this.#count(few, many);
    } finally {
      await few.close();
      snapshot.release();
    }
    if (counted < many) return counted;
    const image = await this.#store.image();
    const all = image.iterator(range);
    try {
      return await this.#count(all, Number.POSITIVE_INFINITY);
    } finally {
      await all.close();
      await image.close();
    }
  }

  /** Stops at `enough`, or slightly above it. */
  async #count(iterator: Counted, enough: number): Promise<number> {
    let counted = 0;
    while (counted < enough && !this.signal.aborted) {
      const rows = await iterator.next(ROWS_COUNTED_AT_ONCE);
      if (rows.length === 0) break;
      counted += rows.length;
    }
    return counted;
  }

  #wait(): WaitOptions {
    return { deadlineMs: this.#store.clock.monotonicMs() + DEADLINE_MS, signal: this.signal };
  }
}
