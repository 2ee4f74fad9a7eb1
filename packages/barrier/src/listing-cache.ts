/**
 * The decrypted names of large directories, sorted. Rows are stored in the order of keyed hashes, so without this cache
 * each page of a listing reads the whole directory.
 *
 * The owner reports every change of the store. A change only marks a child: the next LIST reads the marked children from
 * its own snapshot. So a listing is exactly that of its snapshot, and writes to a directory do not end its entry.
 */
import { type Invalidation, KEY_KIND, mapKey, type Transaction } from "@strongroom/storage";
import { SCOPE_BYTES, SEGMENT_BYTES } from "./names.ts";
import { comparePaths } from "./path.ts";

export interface ListingLimits {
  /** The estimated memory of all entries. */
  readonly maxBytes: number;
  /** Smaller directories are read each time, which takes about a millisecond. */
  readonly minNames: number;
}

const DEFAULT_LIMITS: ListingLimits = { maxBytes: 32 * 1024 * 1024, minNames: 128 };
/** Memory of a name besides its characters: its hash and its places in the map and the list. */
const NAME_OVERHEAD_BYTES = 128;
/** With more changes since the last LIST an entry is dropped: reading the directory again takes about as long. */
const MAX_CHANGED = 4096;

/** The children of a directory in one snapshot. Hashes are the `mapKey` of the child's part of the storage key. */
export interface DirectorySource {
  /** The transaction that reads the snapshot. */
  readonly tx: Transaction;
  /** Adds all children to `names`, by hash. */
  readAll(names: Map<string, string>): Promise<void>;
  /** The child's name, or undefined if it does not exist. `known`: the name if it existed before. */
  readChild(hash: string, known: string | undefined): Promise<string | undefined>;
}

interface Entry {
  readonly byHash: Map<string, string>;
  /** The children written since the names were read, each with the index of its last change. */
  readonly changed: Map<string, number>;
  names: readonly string[];
  /** The names hold for snapshots at or above this index. */
  since: number;
  bytes: number;
  /** Settles when the last LIST that may change the entry has ended. */
  turn: Promise<void>;
}

export class ListingCache {
  readonly #limits: ListingLimits;
  /** By the `mapKey` of the directory's key, the one used last at the end. */
  readonly #entries = new Map<string, Entry>();
  /** The number of entries whose key ends in these four bytes: for most changed keys this check is enough. */
  readonly #endings = new Map<number, number>();
  #bytes = 0;
  /** The index of the last change that was reported. */
  #reportedIndex = 0;

  constructor(limits: ListingLimits = DEFAULT_LIMITS) {
    this.#limits = limits;
  }

  /** The estimated memory of all entries. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The sorted names of the directory as `source` has them. The result must not be changed. */
  async names(directory: Uint8Array, source: DirectorySource): Promise<readonly string[]> {
    source.tx.readSet?.all();
    const id = mapKey(directory);
    const entry = this.#entries.get(id);
    if (entry === undefined) return this.#fill(id, source);
    // While a directory is read for the first time, only a large one is worth waiting for.
    if (entry.byHash.size < this.#limits.minNames) return readNames(source);
    const names = await inTurn(entry, async () => {
      if (this.#entries.get(id) !== entry || source.tx.appliedIndex < entry.since) return undefined;
      this.#entries.delete(id);
      this.#entries.set(id, entry);
      if (entry.changed.size > 0) await this.#update(id, entry, source);
      return entry.names;
    });
    return names ?? readNames(source);
  }

  onInvalidation(event: Invalidation): void {
    this.#reportedIndex = Math.max(this.#reportedIndex, event.index);
    if (event.type === "all") this.clear();
    if (event.type === "all" || this.#entries.size === 0) return;
    for (const key of event.keys) if (key[0] === KEY_KIND.barrier) this.#mark(key, event.index);
  }

  clear(): void {
    this.#entries.clear();
    this.#endings.clear();
    this.#bytes = 0;
  }

  async #fill(id: string, source: DirectorySource): Promise<readonly string[]> {
    const { appliedIndex } = source.tx;
    // Changes after the snapshot that were reported already would be missed.
    if (appliedIndex < this.#reportedIndex) return readNames(source);
    const entry: Entry = {
      byHash: new Map(),
      changed: new Map(),
      names: [],
      since: appliedIndex,
      bytes: 0,
      turn: Promise.resolve(),
    };
    this.#entries.set(id, entry);
    this.#count(id, 1);
    return inTurn(entry, async () => {
      try {
        await source.readAll(entry.byHash);
      } catch (error) {
        this.#drop(id, entry);
        throw error;
      }
      entry.names = sorted(entry.byHash.values());
      if (entry.names.length < this.#limits.minNames) this.#drop(id, entry);
      else this.#resize(id, entry, sizeOf(entry.names));
      return entry.names;
    });
  }

  /** Brings the entry to the source's snapshot. Later changes stay marked. */
  async #update(id: string, entry: Entry, source: DirectorySource): Promise<void> {
    const removed: string[] = [];
    const added: string[] = [];
    const read: [hash: string, name: string | undefined][] = [];
    for (const hash of entry.changed.keys()) read.push([hash, await source.readChild(hash, entry.byHash.get(hash))]);
    for (const [hash, name] of read) {
      const known = entry.byHash.get(hash);
      if (name === undefined) entry.byHash.delete(hash);
      else entry.byHash.set(hash, name);
      if (name === undefined && known !== undefined) removed.push(known);
      if (name !== undefined && known === undefined) added.push(name);
      if ((entry.changed.get(hash) ?? 0) <= source.tx.appliedIndex) entry.changed.delete(hash);
    }
    entry.since = source.tx.appliedIndex;
    if (removed.length + added.length === 0) return;
    entry.names = edited(entry.names, removed, added);
    if (entry.names.length < this.#limits.minNames) this.#drop(id, entry);
    else this.#resize(id, entry, entry.bytes + sizeOf(added) - sizeOf(removed));
  }

  /** Marks the child below which `key` lies in each directory that has an entry. */
  #mark(key: Uint8Array, index: number): void {
    for (let end = SCOPE_BYTES; end < key.length; end += SEGMENT_BYTES) {
      if (!this.#endings.has(endingOf(key, end))) continue;
      const id = mapKey(key.subarray(0, end));
      const entry = this.#entries.get(id);
      if (entry === undefined) continue;
      entry.changed.set(mapKey(key.subarray(end, end + SEGMENT_BYTES)), index);
      if (entry.changed.size > MAX_CHANGED) this.#drop(id, entry);
    }
  }

  #resize(id: string, entry: Entry, bytes: number): void {
    if (this.#entries.get(id) !== entry) return;
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    for (const [oldId, old] of this.#entries) {
      if (this.#bytes <= this.#limits.maxBytes) break;
      if (old.bytes > 0) this.#drop(oldId, old);
    }
  }

  #drop(id: string, entry: Entry): void {
    if (this.#entries.get(id) !== entry) return;
    this.#entries.delete(id);
    this.#count(id, -1);
    this.#bytes -= entry.bytes;
  }

  #count(id: string, more: number): void {
    const ending = endingOf(Buffer.from(id, "latin1"), id.length);
    const count = (this.#endings.get(ending) ?? 0) + more;
    if (count === 0) this.#endings.delete(ending);
    else this.#endings.set(ending, count);
  }
}

/** Reads the sorted names of a directory without the cache. */
export async function readNames(source: DirectorySource): Promise<string[]> {
  const names = new Map<string, string>();
  await source.readAll(names);
  return sorted(names.values());
}

/** The position of the first name above `name`. */
export function positionAfter(names: readonly string[], name: string): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (comparePaths(names[middle] as string, name) > 0) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Runs `run` after all earlier runs for the entry. */
async function inTurn<T>(entry: Entry, run: () => Promise<T>): Promise<T> {
  const before = entry.turn;
  const { promise, resolve } = Promise.withResolvers<void>();
  entry.turn = promise;
  await before;
  try {
    return await run();
  } finally {
    resolve();
  }
}

function sorted(names: Iterable<string>): string[] {
  return [...names].sort(comparePaths);
}

function sizeOf(names: readonly string[]): number {
  return names.reduce((bytes, { length }) => bytes + NAME_OVERHEAD_BYTES + length, 0);
}

/** Names that were removed and added are each searched once; the others are only copied. */
function edited(names: readonly string[], removed: readonly string[], added: readonly string[]): readonly string[] {
  const isAdded = new Set(added);
  const result: string[] = [];
  let from = 0;
  const copyUntil = (end: number): void => {
    for (; from < end; from++) result.push(names[from] as string);
  };
  for (const name of sorted([...removed, ...added])) {
    const after = positionAfter(names, name);
    if (isAdded.has(name)) {
      copyUntil(after);
      result.push(name);
    } else {
      copyUntil(after - 1);
      from = after;
    }
  }
  copyUntil(names.length);
  return result;
}

function endingOf(key: Uint8Array, end: number): number {
  const at = (i: number): number => key[end - i] as number;
  return at(1) | (at(2) << 8) | (at(3) << 16) | (at(4) << 24);
}
