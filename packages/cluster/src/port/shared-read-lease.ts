/**
 * A node's read lease, in memory that its replica shares with its workers, so that a read needs no message. Only the
 * replica changes the lease. The rules are those of ADR 57.
 */
import type { Clock } from "@strongroom/runtime";
import type { Instant } from "../state/log-clock.ts";

/** The duration of a lease, from its request. All members must agree on it. */
export const READ_LEASE_MS = 600;

/** Positions among the cells. Times are whole milliseconds, on clocks that all threads of a process share. */
const ASKED_MONOTONIC = 0;
const ASKED_WALL = 1;
const INDEX = 2;
const READS = 3;
const CELLS = 4;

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

  /**
   * True if the state at `appliedIndex` is current, so that a read may use it. The caller must have that state already.
   * The order of the steps matters: the index is as new as the lease, and the lease is valid after both were read.
   */
  admits(appliedIndex: number, clock: Clock): boolean {
    const monotonicMs = Number(Atomics.load(this.#cells, ASKED_MONOTONIC));
    const wallMs = Number(Atomics.load(this.#cells, ASKED_WALL));
    if (appliedIndex < Number(Atomics.load(this.#cells, INDEX))) return false;
    if (clock.monotonicMs() - monotonicMs >= READ_LEASE_MS) return false;
    // Only the wall clock counts the time for which the machine slept.
    const wallAgeMs = clock.wallMs() - wallMs;
    if (wallAgeMs < 0 || wallAgeMs >= READ_LEASE_MS) return false;
    Atomics.add(this.#cells, READS, 1n);
    return true;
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
}
