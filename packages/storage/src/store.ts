/**
 * The replicated store as a request sees it. The cluster's worker store and the tests' `MemoryStore` implement it;
 * everything else reads and writes through a `Transaction` on it.
 */
import type { Clock, Timers } from "@strongroom/runtime";
import type { CommandDraft, Verdict } from "./command.ts";
import type { KeyRange } from "./keys.ts";
import type { WorkTimer } from "./pacer.ts";
import type { PendingWrites } from "./read-set.ts";
import type { Row } from "./row.ts";
import type { TableImage } from "./table.ts";
import type { ClusterTimings } from "./time-limit.ts";

/**
 * An immutable state of this node, with a reference count: release it once for each time that it was obtained or
 * retained.
 */
export interface SnapshotReader extends Disposable {
  /** The index of the last entry that it includes. */
  readonly appliedIndex: number;
  /** Synchronous. The value is a view that never changes. */
  get(key: Uint8Array): Row | undefined;
  /** Keeps the snapshot open until the iterator is closed. */
  iterate(range: KeyRange, timer?: WorkTimer): RowIterator;
  retain(): void;
  /** Disposal does the same. */
  release(): void;
}

export interface KeyedRow {
  readonly key: Uint8Array;
  readonly row: Row;
}

/** Iterates over a range upwards. Calls must not overlap. */
export interface RowIterator extends AsyncDisposable {
  /** The next rows: at most `count`, and fewer if they are large. Only an empty result means the end of the range. */
  next(count: number): Promise<readonly KeyedRow[]>;
  /** Continues, forwards or backwards, at the first key at or above `key` within the range. */
  seek(key: Uint8Array): void;
  /** Disposal does the same. */
  close(): Promise<void>;
}

export interface WaitOptions {
  /** Absolute, on `clock.monotonicMs()`. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** `keys` were written by entries up to `index`; or everything may have changed, because a snapshot was installed. */
export type Invalidation =
  | { readonly type: "keys"; readonly keys: readonly Uint8Array[]; readonly index: number }
  | { readonly type: "all"; readonly index: number };

/** The local state of a node with a read lease, and the writes that it may lack. */
export interface LeasedState {
  /** The caller releases it. */
  readonly snapshot: SnapshotReader;
  readonly pending: PendingWrites;
  /** Works like `linearizableSnapshot`, but also ends with a state at or above `index`. So a lower one is linearizable. */
  stateAt(index: number): Promise<SnapshotReader>;
}

export interface ReplicatedStore {
  /** The clock that deadlines refer to. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly timings: ClusterTimings;
  /** The newest state whose invalidations were delivered. The caller releases it. */
  localSnapshot(): SnapshotReader;
  /**
   * A state with everything that was committed before this call, by a read lease or by a ReadIndex that the calls of one
   * turn share. The caller releases it. Throws `UnavailableError` at the deadline, or the signal's reason when it is aborted.
   */
  linearizableSnapshot(options: WaitOptions): Promise<SnapshotReader>;
  /** Undefined without a read lease, and while the state lacks a write that concerns all reads (see `isTracked`). */
  leasedState?(options: WaitOptions): LeasedState | undefined;
  /** An image of this node's own table, however old. See `Table.image`. */
  image(): Promise<TableImage>;
  /**
   * Proposes `draft` and waits for its verdict. Throws `NotCommittedError`, `OutcomeUnknownError` or `UnavailableError`.
   * `localSnapshot` may take longer to show the effect.
   */
  commit(draft: CommandDraft, options: WaitOptions): Promise<Verdict>;
  /** The log's time, which alone decides expiry. Never moves back. Call it after `whenTimeKnown`. */
  logTimeMs(): number;
  /**
   * Resolves when this node knows the log's time; undefined if it does, as always but for a moment after its start. Throws as
   * `linearizableSnapshot`, which waits for the time too.
   */
  whenTimeKnown(options: WaitOptions): Promise<void> | undefined;
  /** What most voters' clocks show. Unlike the log's time it follows them back. It is for dates that others write or read. */
  presentMs(): number;
  isLeaderNode(): boolean;
  raftTerm(): number;
  /**
   * Returns a function that ends the subscription. Events arrive in the order of `index`. A node without requests learns
   * of other nodes' writes up to a heartbeat late, unless it has a listener that is `awaited` by a client.
   */
  onInvalidation(listener: (event: Invalidation) => void, urgency?: "awaited"): () => void;
}
