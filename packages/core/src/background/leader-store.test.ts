import {
  KEY_KIND,
  type KeyRange,
  makeKey,
  prefixRange,
  runTransaction,
  type SnapshotReader,
  type Transaction,
  type WaitOptions,
} from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { LeaderStore } from "./leader-store.ts";

/** Records the calls that it gets. */
class AskedStore extends MemoryStore {
  images = 0;
  openImages = 0;
  readonly asked: number[] = [];

  override async linearizableSnapshot(options: WaitOptions) {
    return this.#tellingReader(await super.linearizableSnapshot(options));
  }

  override localSnapshot() {
    return this.#tellingReader(super.localSnapshot());
  }

  #tellingReader(snapshot: SnapshotReader) {
    const iterate = (range: KeyRange) => this.#telling(snapshot.iterate(range));
    return {
      appliedIndex: snapshot.appliedIndex,
      get: (key: Uint8Array) => snapshot.get(key),
      iterate,
      retain: () => snapshot.retain(),
      release: () => snapshot.release(),
      [Symbol.dispose]: () => snapshot.release(),
    };
  }

  override async image() {
    const image = await super.image();
    this.images++;
    this.openImages++;
    return {
      get: (key: Uint8Array) => image.get(key),
      iterator: (range: KeyRange) => this.#telling(image.iterator(range)),
      close: () => {
        this.openImages--;
        return image.close();
      },
    };
  }

  #telling<T extends { next(count: number): Promise<readonly unknown[]> }>(iterator: T): T {
    const next = iterator.next.bind(iterator);
    iterator.next = (count) => {
      this.asked.push(count);
      return next(count);
    };
    return iterator;
  }
}

describe("filled", () => {
  it("returns the ranges that have rows, and skips empty ones together", async () => {
    const key = (i: number): Uint8Array => makeKey(KEY_KIND.index, Uint8Array.of(i));
    await fc.assert(
      fc.asyncProperty(fc.uniqueArray(fc.nat(20)), fc.uniqueArray(fc.nat(20)), async (stored, asked) => {
        const store = new AskedStore();
        const fill = (tx: Transaction): void => {
          for (const i of stored) tx.put(key(i), 0, key(i));
        };
        await runTransaction(store, fill, { mode: "write", deadlineMs: store.clock.monotonicMs() + 1_000 });
        const ranges = asked.map((i) => prefixRange(key(i)));
        const filled = await new LeaderStore(store, new AbortController().signal).filled(ranges);
        expect(asked.filter((_, i) => filled.has(ranges[i] as KeyRange))).toEqual(
          asked.filter((i) => stored.includes(i)),
        );
        expect(store.openSnapshots).toBe(0);
      }),
      { numRuns: 100 },
    );
    const store = new AskedStore();
    await new LeaderStore(store, new AbortController().signal).filled([1, 2, 3].map((i) => prefixRange(key(i))));
    expect(store.asked.length).toBe(1);
  });
});

describe("the count of rows", () => {
  const PREFIX = Uint8Array.of(0xfe);
  const range = prefixRange(makeKey(KEY_KIND.index, PREFIX));

  async function storeOf(rows: number): Promise<AskedStore> {
    const store = new AskedStore();
    await runTransaction(
      store,
      (tx) => {
        for (let i = 0; i < rows; i++)
          tx.put(makeKey(KEY_KIND.index, PREFIX, Uint8Array.of(i >> 8, i & 0xff)), 0, PREFIX);
        tx.put(makeKey(KEY_KIND.index, Uint8Array.of(0xff)), 0, PREFIX);
      },
      { mode: "write", deadlineMs: store.clock.monotonicMs() + 1_000 },
    );
    return store;
  }

  it("covers only its range, and uses an image for many rows, in small steps", async () => {
    for (const [rows, images] of [
      [0, 0],
      [99, 0],
      [500, 1],
    ] as const) {
      const store = await storeOf(rows);
      expect(await new LeaderStore(store, new AbortController().signal).countLocal(range, 100)).toBe(rows);
      expect([store.images, store.openImages, store.openSnapshots]).toEqual([images, 0, 0]);
      expect(Math.max(...store.asked)).toBeLessThanOrEqual(64);
    }
  });

  it("stops when the leadership ends", async () => {
    const store = await storeOf(500);
    const leadership = new AbortController();
    const counting = new LeaderStore(store, leadership.signal).countLocal(range, 1_000);
    leadership.abort();
    expect(await counting).toBeLessThan(500);
  });
});
