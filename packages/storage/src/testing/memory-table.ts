/** A table in memory, for tests, simulations and the development server. `flush` does nothing. */
import { assert, compareBytes, copyBytes } from "@strongroom/runtime";
import { type KeyRange, keyAfter } from "../keys.ts";
import type { Table, TableEntry, TableImage, TableIterator, TableOp, TableSnapshot } from "../table.ts";
import { mapGet, mapPut, mapRemove, mapSlice, type PersistentMap } from "./persistent-map.ts";

export class MemoryTable implements Table {
  #map: PersistentMap;
  #closed = false;

  getSync(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen();
    return mapGet(this.#map, key);
  }

  /** Applies the operations like `write`, but synchronously. */
  writeSync(ops: readonly TableOp[]): void {
    this.#assertOpen();
    for (const op of ops) {
      this.#map =
        op.type === "put" ? mapPut(this.#map, copyBytes(op.key), copyBytes(op.value)) : mapRemove(this.#map, op.key);
    }
  }

  async write(ops: readonly TableOp[]): Promise<void> {
    this.writeSync(ops);
  }

  snapshot(): TableSnapshot {
    this.#assertOpen();
    return new MemorySnapshot(this.#map);
  }

  async image(): Promise<TableImage> {
    const snapshot = this.snapshot();
    return {
      get: async (key) => snapshot.getSync(key),
      iterator: (range) => snapshot.iterator(range),
      close: async () => snapshot.close(),
    };
  }

  async flush(): Promise<void> {
    this.#assertOpen();
  }

  async close(): Promise<void> {
    this.#closed = true;
  }

  #assertOpen(): void {
    assert(!this.#closed, "a closed table is not used");
  }
}

class MemorySnapshot implements TableSnapshot {
  readonly #map: PersistentMap;
  #closed = false;

  constructor(map: PersistentMap) {
    this.#map = map;
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    assert(!this.#closed, "a closed snapshot is not read");
    return mapGet(this.#map, key);
  }

  iterator(range: KeyRange): TableIterator {
    assert(!this.#closed, "a closed snapshot is not read");
    return new MemoryIterator(this.#map, range);
  }

  close(): void {
    this.#closed = true;
  }
}

class MemoryIterator implements TableIterator {
  readonly #map: PersistentMap;
  readonly #range: KeyRange;
  #from: Uint8Array;
  #closed = false;

  constructor(map: PersistentMap, range: KeyRange) {
    this.#map = map;
    this.#range = range;
    this.#from = range.gte;
  }

  async next(count: number): Promise<readonly TableEntry[]> {
    assert(!this.#closed, "a closed iterator is not read");
    assert(count > 0, "an iterator is asked for something");
    const entries = mapSlice(this.#map, { gte: this.#from, lt: this.#range.lt }, count);
    const last = entries.at(-1);
    if (last !== undefined) this.#from = keyAfter(last.key);
    return entries;
  }

  seek(key: Uint8Array): void {
    assert(!this.#closed, "a closed iterator is not moved");
    this.#from = compareBytes(key, this.#range.gte) > 0 ? copyBytes(key) : this.#range.gte;
  }

  async close(): Promise<void> {
    this.#closed = true;
  }
}
