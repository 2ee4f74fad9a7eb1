/**
 * A node's read lease, in memory that its replica shares with its workers, so that a read needs no message. Only the
 * replica changes the lease. The rules are those of ADR 57.
 */
import type { Clock } from "@strongroom/runtime";
import type { PendingWrites } from "@strongroom/storage";
import type { Instant } from "../state/log-clock.ts";

/** The duration of a lease, from its request. All members must agree on it. */
export const READ_LEASE_MS = 600;

/** Positions among the cells. Times are whole milliseconds, on clocks that all threads of a process share. */
const ASKED_MONOTONIC = 0;
const ASKED_WALL = 1;
const INDEX = 2;
const READS = 3;
const DELAYED_READS = 4;
/** A mark is the highest index of an entry that writes a key of its slot. The general one stands for all keys. */
const GENERAL_MARK = 5;
const MARKS = 6;
const SLOT_BITS = 16;
const CELLS = MARKS + 2 ** SLOT_BITS;

const NO_LEASE = -(2n ** 52n);

export class SharedReadLease {
  readonly buffer: SharedArrayBuffer;
  readonly #cells: BigInt64Array;

  /** A worker passes the buffer of its replica's lease. */
  constructor(buffer?: SharedArrayBuffer) {
    this.buffer = buffer ?? new SharedArrayBuffer(CELLS * BigInt64Array.BYTES_PER_ELEMENT);
    this.#cells = new BigInt64Array(this.buffer);
    if (buffer === undefined) this.clear();
  }

  /** False if there is certainly no lease. It is cheaper than `admits`. */
  get isSet(): boolean {
    return Atomics.load(this.#cells, ASKED_MONOTONIC) !== NO_LEASE;
  }

  /** The number of reads that were admitted. */
  get reads(): number {
    return Number(Atomics.load(this.#cells, READS));
  }

  /** The number of those that waited for a pending write. */
  get delayedReads(): number {
    return Number(Atomics.load(this.#cells, DELAYED_READS));
  }

  /** True if the state at `appliedIndex` is current, so that a read may use it. The caller must have that state already. */
  admits(appliedIndex: number, clock: Clock): boolean {
    const bound = this.#bound(clock);
    if (bound === undefined || appliedIndex < bound) return false;
    Atomics.add(this.#cells, READS, 1n);
    return true;
  }

  /**
   * Works like `admits` for a read that checks each of its rows. Returns the writes that the state may lack, or undefined
   * if the read is not admitted.
   */
  pendingWrites(appliedIndex: number, clock: Clock): PendingWrites | undefined {
    const bound = this.#bound(clock);
    if (bound === undefined) return undefined;
    // Waiting for the bound would not do: after a change of the membership or the setting, commits can have passed it.
    if (appliedIndex < Number(Atomics.load(this.#cells, GENERAL_MARK))) return undefined;
    Atomics.add(this.#cells, READS, 1n);
    return { bound, lastWriteOf: (id) => Number(Atomics.load(this.#cells, cellOfId(id))) };
  }

  countDelayedRead(): void {
    Atomics.add(this.#cells, DELAYED_READS, 1n);
  }

  /** Notes that the entry at `index` writes the row `key`. */
  mark(key: Uint8Array, index: number): void {
    this.#raise(cellOfKey(key), index);
  }

  /** Notes that entries up to `index` may write any row. */
  markAll(index: number): void {
    this.#raise(GENERAL_MARK, index);
  }

  /** Publishes a lease that was requested at `askedAt`, and an index that no commit can have passed. */
  set(askedAt: Instant, index: number): void {
    Atomics.store(this.#cells, INDEX, BigInt(index));
    Atomics.store(this.#cells, ASKED_WALL, BigInt(Math.floor(askedAt.wallMs)));
    Atomics.store(this.#cells, ASKED_MONOTONIC, BigInt(Math.floor(askedAt.monotonicMs)));
  }

  clear(): void {
    Atomics.store(this.#cells, ASKED_MONOTONIC, NO_LEASE);
  }

  /**
   * The published index, if the lease is valid. The order of the steps matters: the index is as new as the lease, and the
   * lease is valid after both were read.
   */
  #bound(clock: Clock): number | undefined {
    const monotonicMs = Number(Atomics.load(this.#cells, ASKED_MONOTONIC));
    const wallMs = Number(Atomics.load(this.#cells, ASKED_WALL));
    const index = Number(Atomics.load(this.#cells, INDEX));
    if (clock.monotonicMs() - monotonicMs >= READ_LEASE_MS) return undefined;
    // Only the wall clock counts the time for which the machine slept.
    const wallAgeMs = clock.wallMs() - wallMs;
    return wallAgeMs < 0 || wallAgeMs >= READ_LEASE_MS ? undefined : index;
  }

  /** Marks only rise, so a truncation can delay a read but never hide a write. */
  #raise(cell: number, index: number): void {
    if (Number(Atomics.load(this.#cells, cell)) < index) Atomics.store(this.#cells, cell, BigInt(index));
  }
}

/** The last four bytes choose the slot, because most keys end in a keyed hash. */
function cellOfKey(key: Uint8Array): number {
  let ending = 0;
  for (let at = Math.max(0, key.length - 4); at < key.length; at++) ending = (ending << 8) | (key[at] as number);
  return cellOf(ending);
}

/** Works like `cellOfKey`, for a key's `mapKey`. */
function cellOfId(id: string): number {
  let ending = 0;
  for (let at = Math.max(0, id.length - 4); at < id.length; at++) ending = (ending << 8) | id.charCodeAt(at);
  return cellOf(ending);
}

/** Fibonacci hashing spreads the keys that end in a counter too. */
function cellOf(ending: number): number {
  return MARKS + (Math.imul(ending, 0x9e37_79b1) >>> (32 - SLOT_BITS));
}
