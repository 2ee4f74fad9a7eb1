/**
 * Caches values read from replicated rows until the row changes. Nothing expires by time: the store's invalidations
 * remove an entry, and the index of the snapshot that it was read from decides which snapshots may use it. A value from
 * a snapshot that is older than the row's last change would be outdated from the start and is not cached.
 */
import { mapKey, type Transaction } from "@strongroom/storage";

const KEPT_SHARE = 0.98;

/**
 * What a cached value depends on, so that a read by lease knows which writes to wait for (ADR 57).
 *
 * - `row`: the row whose `mapKey` is the entry's key, and at most epochs besides. The read notes that row.
 * - `epoch`: settings whose every change raises an epoch. All reads wait for such a change.
 * - `content`: no row, because the key or a comparison by the caller determines the value.
 */
type Dependency = "row" | "epoch" | "content";

/** The transaction that has read a value. */
type Source = Pick<Transaction, "appliedIndex" | "seesUncommitted">;

type Reader = Pick<Transaction, "appliedIndex" | "readSet"> & Partial<Pick<Transaction, "seesUncommittedAt">>;

/** The source of a value that the caller compares with the row at each use, so that it holds for every snapshot. */
export const ANY_SNAPSHOT: Source = { appliedIndex: 0, seesUncommitted: false };

export class StateCache<V> {
  readonly #dependency: Dependency;
  readonly #capacity: number;
  /** Keyed by `mapKey`. */
  readonly #entries = new Map<string, { readonly value: V; readonly filledAt: number; readonly weight: number }>();
  #weight = 0;
  /** Entry count by key suffix. Lets `invalidate` skip most changed rows without building the string key. */
  readonly #endings = new Map<number, number>();
  #changedAt = 0;

  /** Holds entries up to a total weight of `capacity`, and evicts the oldest first. */
  constructor(dependency: Dependency, capacity: number) {
    this.#dependency = dependency;
    this.#capacity = capacity;
  }

  /** The value for the transaction's snapshot; undefined if that is older than the entry. Throws `OutdatedReadError`. */
  get(tx: Reader, key: string): V | undefined {
    if (this.#dependency === "row") tx.readSet?.row(key);
    const entry = tx.seesUncommittedAt?.(key) ? undefined : this.#entries.get(key);
    return entry !== undefined && entry.filledAt <= tx.appliedIndex ? entry.value : undefined;
  }

  /** Keeps nothing from a transaction that sees uncommitted writes. */
  fill(key: string, { appliedIndex, seesUncommitted }: Source, value: V, weight = 1): void {
    if (appliedIndex < this.#changedAt || seesUncommitted) return;
    if (this.#weight + weight > this.#capacity) this.#evict(weight);
    const replaced = this.#entries.get(key);
    if (replaced === undefined) this.#count(endingOf(key), 1);
    this.#entries.set(key, { value, filledAt: appliedIndex, weight });
    this.#weight += weight - (replaced?.weight ?? 0);
  }

  /** The row `key` was written at `index`. */
  invalidate(key: Uint8Array, index: number): void {
    this.#changedAt = Math.max(this.#changedAt, index);
    if (this.#endings.size > 0 && this.#endings.has(endingOfBytes(key))) this.#remove(mapKey(key));
  }

  /** The value of `key` changed at `index`. */
  drop(key: string, index: number): void {
    this.#changedAt = Math.max(this.#changedAt, index);
    this.#remove(key);
  }

  clear(index: number): void {
    this.#changedAt = Math.max(this.#changedAt, index);
    this.#entries.clear();
    this.#weight = 0;
    this.#endings.clear();
  }

  /** Evicts many entries at once: to find its first entry, a `Map` passes all that were recently deleted. */
  #evict(room: number): void {
    const kept = Math.min(Math.floor(this.#capacity * KEPT_SHARE), this.#capacity - room);
    for (const key of this.#entries.keys()) {
      if (this.#weight <= kept) return;
      this.#remove(key);
    }
  }

  #remove(key: string): void {
    this.#weight -= this.#entries.get(key)?.weight ?? 0;
    if (this.#entries.delete(key)) this.#count(endingOf(key), -1);
  }

  #count(ending: number, more: number): void {
    const count = (this.#endings.get(ending) ?? 0) + more;
    if (count === 0) this.#endings.delete(ending);
    else this.#endings.set(ending, count);
  }
}

/** The last four bytes; missing ones count as zero. */
function endingOf(key: string): number {
  const end = key.length;
  return (
    key.charCodeAt(end - 1) |
    (key.charCodeAt(end - 2) << 8) |
    (key.charCodeAt(end - 3) << 16) |
    (key.charCodeAt(end - 4) << 24)
  );
}

function endingOfBytes(key: Uint8Array): number {
  const end = key.length;
  return (key[end - 1] ?? 0) | ((key[end - 2] ?? 0) << 8) | ((key[end - 3] ?? 0) << 16) | ((key[end - 4] ?? 0) << 24);
}
