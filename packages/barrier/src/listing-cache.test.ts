import { utf8 } from "@strongroom/runtime";
import { OutdatedReadError, ReadSet, runTransaction, Transaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { BarrierView, ListOptions } from "./barrier-view.ts";
import { type DirectorySource, ListingCache, type ListingLimits } from "./listing-cache.ts";
import { scopeKey } from "./names.ts";
import { openTestBarrier, TEST_SCOPE, type TestBarrier } from "./testing/index.ts";

const ALL: ListingLimits = { maxBytes: 1_000_000, minNames: 1 };

interface World extends TestBarrier {
  readonly store: MemoryStore;
  /** The cached listing and the one read from the rows, of the newest state. */
  readonly list: (prefix: string, options?: ListOptions) => Promise<readonly [string[], string[]]>;
  readonly write: (change: (view: BarrierView) => void) => Promise<unknown>;
}

function world(listings: ListingLimits): World {
  const opened = openTestBarrier(1, { listings });
  const { barrier } = opened;
  const store = new MemoryStore();
  store.onInvalidation((event) => barrier.listings.onInvalidation(event));
  return {
    ...opened,
    store,
    list: async (prefix, options) => {
      const snapshot = store.localSnapshot();
      try {
        const cached = barrier.view(new Transaction(snapshot), TEST_SCOPE, { listings: barrier.listings });
        const plain = barrier.view(new Transaction(snapshot), TEST_SCOPE);
        return await Promise.all([cached.list(prefix, options), plain.list(prefix, options)]);
      } finally {
        snapshot.release();
      }
    },
    write: (change) =>
      runTransaction(store, (tx) => change(barrier.view(tx, TEST_SCOPE)), { mode: "write", deadlineMs: 1000 }),
  };
}

const path = fc
  .array(fc.constantFrom("a", "b", "é", "\u{1f600}", "ab"), { minLength: 1, maxLength: 3 })
  .map((segments) => segments.join("/"));
const prefix = fc.constantFrom("", "a/", "b/", "a/b/");
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constant("put" as const), path }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant("delete" as const), path }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("rename" as const), from: prefix, to: prefix }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("seal" as const) }) },
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constant("list" as const),
      prefix,
      after: fc.option(fc.constantFrom("a", "a/", "b", "é"), { nil: undefined }),
      limit: fc.option(fc.nat(3), { nil: undefined }),
      /** Whether the next step waits for it. */
      wait: fc.boolean(),
    }),
  },
);

describe("a cached listing", () => {
  it("equals the rows after writes, deletes, renamed folders, sealing and unsealing", async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 40 }), fc.constantFrom(1, 3), async (steps, minNames) => {
        const { barrier, store, reopen, list, write } = world({ ...ALL, minNames });
        const paths = new Set<string>();
        const lists: Promise<void>[] = [];
        for (const each of steps) {
          if (each.type === "list") {
            const listed = list(each.prefix, each).then(([cached, plain]) => expect(cached).toEqual(plain));
            lists.push(listed);
            if (each.wait) await listed;
          } else if (each.type === "seal") {
            await Promise.all(lists);
            barrier.seal();
            expect(barrier.listings.bytes).toBe(0);
            await expect(list("")).rejects.toThrow("sealed");
            reopen();
          } else if (each.type === "rename") {
            const moved = [...paths].filter((at) => at.startsWith(each.from));
            await write((view) => {
              for (const at of moved) view.delete(at);
              for (const at of moved) view.put(`${each.to}${at.slice(each.from.length)}`, utf8("x"));
            });
            for (const at of moved) paths.delete(at);
            for (const at of moved) paths.add(`${each.to}${at.slice(each.from.length)}`);
          } else if (each.type === "put") {
            paths.add(each.path);
            await write((view) => view.put(each.path, utf8("x")));
          } else {
            paths.delete(each.path);
            await write((view) => view.delete(each.path));
          }
        }
        await Promise.all(lists);
        const [cached, plain] = await list("");
        expect(cached).toEqual(plain);
        expect(store.openSnapshots).toBe(0);
      }),
      { numRuns: 150 },
    );
  });

  it("is updated from the changed rows only", async () => {
    const { barrier, store, list, write } = world(ALL);
    await write((view) => {
      for (let i = 0; i < 300; i++) view.put(`d/${i}`, utf8("x"));
    });
    await list("d/");
    await write((view) => {
      view.put("d/new", utf8("x"));
      view.delete("d/7");
      view.put("d/8", utf8("y"));
    });
    const snapshot = store.localSnapshot();
    const tx = new Transaction(snapshot);
    tx.iterate = () => {
      throw new Error("the directory is not read again");
    };
    const names = await barrier.view(tx, TEST_SCOPE, { listings: barrier.listings }).list("d/", { after: "298" });
    snapshot.release();
    expect(names.slice(0, 3)).toEqual(["299", "3", "30"]);
    expect(names).toContain("new");
    expect(names).not.toContain("7");
  });

  it("is read again after a snapshot was installed, and for a state older than the cache", async () => {
    const { barrier, store, list, write } = world(ALL);
    await write((view) => view.put("d/1", utf8("x")));
    const old = store.localSnapshot();
    await write((view) => view.put("d/2", utf8("x")));
    await list("d/");
    await write((view) => view.put("d/3", utf8("x")));
    expect((await list("d/"))[0]).toEqual(["1", "2", "3"]);
    const view = barrier.view(new Transaction(old), TEST_SCOPE, { listings: barrier.listings });
    expect(await view.list("d/")).toEqual(["1"]);
    old.release();
    store.install([]);
    expect(barrier.listings.bytes).toBe(0);
    expect((await list("d/"))[0]).toEqual(["1", "2", "3"]);
  });

  it("stays within its memory limit, and does not cache small directories", async () => {
    const { barrier, list, write } = world({ maxBytes: 10_000, minNames: 20 });
    await write((view) => {
      for (const [directory, names] of [
        ["small", 19],
        ["a", 40],
        ["b", 40],
        ["large", 90],
      ] as const)
        for (let i = 0; i < names; i++) view.put(`${directory}/${i}`, utf8("x"));
    });
    await list("small/");
    expect(barrier.listings.bytes).toBe(0);
    for (const directory of ["a/", "b/", "a/", "large/"]) {
      const [cached, plain] = await list(directory);
      expect(cached).toEqual(plain);
      expect(barrier.listings.bytes).toBeLessThanOrEqual(10_000);
    }
  });
});

describe("a cached listing", () => {
  it("needs all pending writes in a read by lease", async () => {
    const { barrier, store, list, write } = world(ALL);
    await write((view) => view.put("a", utf8("1")));
    await list("");
    const readSet = new ReadSet({ bound: 2, lastWriteOf: () => 0 }, 1);
    const tx = new Transaction(store.localSnapshot(), { readOnly: true, readSet });
    const listed = barrier.view(tx, TEST_SCOPE, { listings: barrier.listings }).list("");
    await expect(listed).rejects.toBeInstanceOf(OutdatedReadError);
  });
});

describe("an entry of the listing cache", () => {
  /** A directory of names with one letter, which records what is read of it. */
  function directory(cache: ListingCache, id: number, letters: string) {
    const key = scopeKey({ ...TEST_SCOPE, mountId: new Uint8Array(16).fill(id) });
    const names = new Set(letters);
    let reads: string[] = [];
    const source = (appliedIndex: number): DirectorySource => ({
      tx: { appliedIndex } as Transaction,
      async readAll(all) {
        reads.push("all");
        if (names.has("!")) throw new Error("damaged");
        for (const name of names) all.set(name, name);
      },
      async readChild(hash) {
        reads.push(hash);
        return names.has(hash) ? hash : undefined;
      },
    });
    return {
      /** Adds or removes each of the names. */
      toggle: (index: number, changed: Iterable<string>) => {
        for (const name of changed) if (!names.delete(name)) names.add(name);
        cache.onInvalidation({
          type: "keys",
          index,
          keys: [...changed].map((name) => Buffer.concat([key, utf8(name)])),
        });
      },
      readsOfList: async (index: number) => {
        reads = [];
        expect(await cache.names(key, source(index))).toEqual([...names].sort());
        return reads.join();
      },
    };
  }
  const NAME_BYTES = 129;
  const newCache = () => new ListingCache({ maxBytes: 4 * NAME_BYTES, minNames: 2 });

  it("reads each changed child once, serves no older state, and ends when it is small", async () => {
    const cache = newCache();
    const { toggle, readsOfList } = directory(cache, 1, "bd");
    for (const [index, changed, reads, size] of [
      [1, "", "all", 2],
      [2, "ac", "a,c", 4],
      [2, "", "", 4],
      [1, "", "all", 4],
      [3, "abddee", "a,b,d,e", 2],
      [4, "b", "b", 3],
      [5, "bc", "b,c", 0],
      [5, "", "all", 0],
      [6, "a", "all", 2],
    ] as const) {
      toggle(index, changed);
      expect([await readsOfList(index), cache.bytes], changed).toEqual([reads, size * NAME_BYTES]);
    }
  });

  it("is not made from a failed read or an outdated state, and ends after many changes", async () => {
    const cache = newCache();
    const { toggle, readsOfList } = directory(cache, 1, "ab!");
    await expect(readsOfList(1)).rejects.toThrow("damaged");
    toggle(2, "!");
    expect([await readsOfList(1), await readsOfList(2), await readsOfList(2)]).toEqual(["all", "all", ""]);
    toggle(
      3,
      Array.from({ length: 4096 }, (_, n) => String(n)),
    );
    expect(cache.bytes).toBe(2 * NAME_BYTES);
    toggle(4, "c");
    expect(cache.bytes).toBe(0);
  });

  it("gives way if it was used least lately, and is not kept if the cache is cleared meanwhile", async () => {
    const cache = newCache();
    const all = [1, 2, 3].map((id) => directory(cache, id, "ab"));
    const reads = [];
    for (const at of [0, 1, 0, 2, 0, 1]) reads.push(await all[at]?.readsOfList(1));
    expect(reads).toEqual(["all", "all", "", "all", "", "all"]);
    const running = all[2]?.readsOfList(1);
    cache.clear();
    expect([await running, cache.bytes]).toEqual(["all", 0]);
  });

  it("is not dropped by the failed read of an entry that it has replaced", async () => {
    const cache = newCache();
    const failing = expect(directory(cache, 1, "!").readsOfList(1)).rejects.toThrow("damaged");
    cache.clear();
    const { readsOfList } = directory(cache, 1, "ab");
    await Promise.all([failing, readsOfList(1)]);
    expect(await readsOfList(1)).toBe("");
  });

  it("is brought up to date by one list at a time", async () => {
    const { toggle, readsOfList } = directory(newCache(), 1, "ab");
    await readsOfList(1);
    toggle(2, "c");
    expect(await Promise.all([readsOfList(2), readsOfList(2)])).toEqual(["c", "c"]);
  });
});
