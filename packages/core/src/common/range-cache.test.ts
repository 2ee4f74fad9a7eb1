import { KEY_KIND, makeKey, mapKey, prefixRange, runTransaction, Transaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { RangeCache, type RangeSource } from "./range-cache.ts";

const keyOf = (...bytes: number[]) => makeKey(KEY_KIND.index, Uint8Array.of(0xf0, ...bytes));

async function flattened<T>(pages: AsyncIterable<readonly T[]>): Promise<T[]> {
  const all: T[] = [];
  for await (const page of pages) all.push(...page);
  return all;
}

function world(maxBytes = 1_000_000) {
  const [store, cache] = [new MemoryStore(), new RangeCache<string>(maxBytes)];
  store.onInvalidation((event) => cache.onInvalidation(event));
  const reads = { count: 0 };
  const source = (tx: Transaction, folder: number, basis = ""): RangeSource<string> => {
    const decoded = (key: Uint8Array, value: Uint8Array) => {
      reads.count++;
      return { id: mapKey(key), value: `${basis}${key.at(-1)}=${value[0]}`, bytes: 40 };
    };
    return {
      tx,
      basis,
      prefix: keyOf(folder),
      async *readAll() {
        for await (const { key, row } of tx.rows(prefixRange(keyOf(folder)))) yield [decoded(key, row.value)];
      },
      readOne(key) {
        const row = tx.peek(key);
        return row && decoded(key, row.value);
      },
    };
  };
  const write = (folder: number, name: number, value?: number) =>
    runTransaction(
      store,
      (tx) =>
        value === undefined ? tx.delete(keyOf(folder, name)) : tx.put(keyOf(folder, name), 0, Uint8Array.of(value)),
      { mode: "write", deadlineMs: 1000 },
    );
  const walk = (from: RangeSource<string>) => flattened(cache.pages(from));
  const newest = () => new Transaction(store.localSnapshot(), { readOnly: true });
  return { store, cache, reads, source, write, walk, newest };
}

const folder = fc.nat(1);
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ folder, name: fc.nat(4), value: fc.option(fc.nat(9), { nil: undefined }) }) },
  {
    weight: 6,
    arbitrary: fc.record({
      folder,
      age: fc.nat(3),
      basis: fc.constantFrom("", "", "", "other "),
      isAwaited: fc.boolean(),
      readsSingleRows: fc.constantFrom(true, true, false),
    }),
  },
  { weight: 1, arbitrary: fc.constant({ clears: true }) },
);

describe("RangeCache", () => {
  it("lets walks that run at once collect only as much as one, and frees what an abandoned one has", async () => {
    const { cache, reads, source, write, walk, newest } = world(1200);
    for (const name of [0, 1, 2, 3]) for (const each of [0, 1]) await write(each, name, 1);
    const readsOf = async (each: number) => {
      reads.count = 0;
      expect(await walk(source(newest(), each))).toHaveLength(4);
      return reads.count;
    };
    const slow = cache.pages(source(newest(), 0));
    for (let page = 0; page < 4; page++) await slow.next();
    expect([await readsOf(1), await readsOf(1)]).toEqual([4, 4]);
    await slow.return(undefined);
    expect([await readsOf(1), await readsOf(1)]).toEqual([4, 0]);
  });

  it("yields exactly the rows of each snapshot, also of old ones, while others walk and write", async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { minLength: 20, maxLength: 60 }),
        fc.constantFrom(700, 1500, 1e6),
        async (steps, maxBytes) => {
          const { store, cache, source, write, walk } = world(maxBytes);
          const snapshots = [store.localSnapshot()];
          const walks: Promise<string[][]>[] = [];
          for (const each of steps) {
            if ("clears" in each) cache.onInvalidation({ type: "all", index: 0 });
            else if ("name" in each) {
              await write(each.folder, each.name, each.value);
              snapshots.unshift(store.localSnapshot());
            } else {
              const snapshot = snapshots[Math.min(each.age, snapshots.length - 1)] as (typeof snapshots)[0];
              const { readOne, ...whole } = source(
                new Transaction(snapshot, { readOnly: true }),
                each.folder,
                each.basis,
              );
              const plain = flattened(whole.readAll()).then((rows) => rows.map(({ value }) => value));
              const cached = walk(each.readsSingleRows && readOne ? { ...whole, readOne } : whole);
              walks.push(Promise.all([cached, plain]));
              if (each.isAwaited) await walks.at(-1);
            }
          }
          for (const [cached, plain] of await Promise.all(walks)) expect(cached).toEqual(plain);
        },
      ),
      { numRuns: 300 },
    );
  });

  it("reads only the rows that were written since the last walk", async () => {
    const { reads, source, write, walk, newest } = world();
    for (let name = 0; name < 20; name++) await write(0, name, 1);
    await walk(source(newest(), 0));
    await write(0, 7, 2);
    await write(1, 7, 2);
    reads.count = 0;
    expect(await walk(source(newest(), 0))).toContain("7=2");
    await walk(source(newest(), 0));
    expect(reads.count).toBe(1);
  });

  it("fills itself on a busy node, where each snapshot is older than the last write", async () => {
    const { reads, source, write, walk, newest } = world();
    for (let name = 0; name < 20; name++) await write(0, name, 1);
    const counts = [];
    for (let round = 0; round < 3; round++) {
      const tx = newest();
      await write(1, 0, round);
      reads.count = 0;
      await walk(source(tx, 0));
      counts.push(reads.count);
    }
    expect(counts).toEqual([20, 20, 0]);
  });

  it("reads a range once for all walks of a snapshot that a write has overtaken", async () => {
    const { reads, source, write, walk, newest } = world();
    for (let name = 0; name < 20; name++) await write(0, name, 1);
    const overtaken = newest();
    await write(0, 7, 2);
    for (let round = 0; round < 3; round++) expect(await walk(source(overtaken, 0))).toContain("7=1");
    expect(reads.count).toBe(20);
    expect(await walk(source(newest(), 0))).toContain("7=2");
  });

  it("keeps nothing of a snapshot from before a change of everything", async () => {
    const { cache, reads, source, write, walk, newest } = world();
    await write(0, 0, 1);
    const earlier = newest();
    cache.onInvalidation({ type: "all", index: earlier.appliedIndex + 1 });
    for (let round = 0; round < 2; round++) await walk(source(earlier, 0));
    expect(reads.count).toBe(2);
  });

  it("keeps nothing of a range that exceeds its limit, or of a transaction's own writes", async () => {
    const { store, reads, source, write, walk, newest } = world(1000);
    for (let name = 0; name < 20; name++) await write(0, name, 1);
    for (let round = 0; round < 2; round++) await walk(source(newest(), 0));
    expect(reads.count).toBe(40);
    const writing = new Transaction(store.localSnapshot());
    writing.put(keyOf(1, 0), 0, Uint8Array.of(5));
    expect(await walk(source(writing, 1))).toEqual(["0=5"]);
    expect(await walk(source(newest(), 1))).toEqual([]);
  });
});
