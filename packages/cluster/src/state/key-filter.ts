/**
 * Tells that a replicated row does not exist, without reading the table. LevelDB looks for an absent key on every level, and
 * compacts files that such reads often miss, so every new row would rewrite old ones.
 *
 * The filter learns keys as they are created, and older ones from a scan of the table. Each scan starts a new filter, which
 * drops deleted keys. It never denies an existing key, so replicas decide alike with and without it.
 */
import { FIRST_REPLICATED_KIND } from "@strongroom/storage";
import { BloomFilter } from "./bloom-filter.ts";
import { hashKey } from "./known-rows.ts";

/** Receives the keys of a scan. Scans do not overlap, and may be abandoned. */
export interface KeyScan {
  found(key: Uint8Array): void;
  /** All replicated keys of the state at `index` were found. */
  completed(index: number): void;
}

export class KeyFilter implements KeyScan {
  /** Has all keys; undefined until they are known. */
  #current: BloomFilter | undefined;
  /** Has the keys that were created after `#nextSince`. */
  #next = new BloomFilter();
  #nextSince: number;
  /** No key was created after this index. */
  #createdIndex: number;

  /** `appliedIndex`: of the table as it is opened; undefined for an empty one. */
  constructor(appliedIndex: number | undefined) {
    this.#current = appliedIndex === undefined ? new BloomFilter() : undefined;
    this.#createdIndex = appliedIndex ?? 0;
    this.#nextSince = this.#createdIndex;
  }

  /** False if the row exists, or may exist. */
  isAbsent(key: Uint8Array): boolean {
    const kind = key[0] ?? 0;
    return kind >= FIRST_REPLICATED_KIND && kind < 0xff && this.#current?.has(hashKey(key)) === false;
  }

  created(key: Uint8Array, index: number): void {
    const hash = hashKey(key);
    this.#current?.add(hash);
    this.#next.add(hash);
    this.#createdIndex = index;
  }

  found(key: Uint8Array): void {
    this.#next.add(hashKey(key));
  }

  completed(index: number): void {
    // A scan sees the table as of its last flush, which may lack keys that only the current filter has.
    if (index < this.#nextSince) return;
    this.#current = this.#next;
    this.#next = new BloomFilter();
    this.#nextSince = this.#createdIndex;
  }
}
