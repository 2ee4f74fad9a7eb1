import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { UnavailableError } from "./errors.ts";
import { EPOCH_KEY, KEY_KIND, prefixRange } from "./keys.ts";
import { OutdatedReadError, ReadSet } from "./read-set.ts";
import { runTransaction } from "./run-transaction.ts";
import type { LeasedState } from "./store.ts";
import { LaggingStore } from "./testing/lagging-store.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import { Transaction } from "./transaction.ts";

const row = (name: number) => Uint8Array.of(KEY_KIND.barrier, name);
const [A, B] = [row(1), row(2)];
const WAIT = { deadlineMs: Number.POSITIVE_INFINITY };

/** A follower with a lease that applies nothing unless a read waits for it. */
function lagging() {
  const leader = new MemoryStore();
  const follower = new LaggingStore(leader);
  follower.hasLease = true;
  follower.fallBehind();
  const write = (key: Uint8Array, value: number) =>
    runTransaction(leader, (tx) => (value === 0 ? tx.delete(key) : tx.put(key, 1, Uint8Array.of(value))), {
      ...WAIT,
      mode: "write",
    });
  const read = async <T>(body: (tx: Transaction) => Promise<T> | T): Promise<T> =>
    (await runTransaction(follower, body, { ...WAIT, mode: "read", byReadSet: true })).result;
  /** Replaces the follower's wait for an index. */
  const waitBy = (stateAt: (index: number, leased: LeasedState) => ReturnType<LeasedState["stateAt"]>) => {
    const leased = follower.leasedState() as LeasedState;
    follower.leasedState = () => ({ ...leased, stateAt: (index) => stateAt(index, leased) });
  };
  return { leader, follower, write, read, waitBy };
}

const valueAt = (tx: Transaction, key: Uint8Array): number => tx.get(key)?.value[0] ?? 0;

describe("a read set", () => {
  const pending = { bound: 9, lastWriteOf: (id: string) => id.charCodeAt(1) };
  const needed = (use: (tx: Transaction) => unknown): number => {
    const readSet = new ReadSet(pending, 5);
    try {
      use(new Transaction(new MemoryStore().localSnapshot(), { readOnly: true, readSet }));
    } catch (error) {
      expect(error).toBeInstanceOf(OutdatedReadError);
      return readSet.neededIndex;
    }
    expect(readSet.neededIndex).toBe(0);
    return 0;
  };

  it.each([
    ["get", (tx: Transaction, key: Uint8Array) => tx.get(key)],
    ["peek", (tx: Transaction, key: Uint8Array) => tx.peek(key)],
    ["know", (tx: Transaction, key: Uint8Array) => tx.know(key, undefined)],
    ["guardFor", (tx: Transaction, key: Uint8Array) => tx.guardFor(key)],
  ])("needs the last write of a row that %s uses, and at most the bound", (_, use) => {
    expect([5, 6, 9, 12].map((mark) => needed((tx) => use(tx, row(mark))))).toEqual([0, 6, 9, 9]);
  });

  it("needs the bound for a range, and for rows that no command names", () => {
    expect(needed((tx) => tx.iterate(prefixRange(row(0))))).toBe(9);
    for (const kind of [KEY_KIND.replica, KEY_KIND.proposer, KEY_KIND.feed])
      expect(needed((tx) => tx.peek(Uint8Array.of(kind, 0)))).toBe(9);
  });
});

describe("a transaction by read set", () => {
  it("returns the committed values, and waits exactly if one of its rows has a pending write", async () => {
    const name = fc.integer({ min: 1, max: 6 });
    const step = fc.oneof(
      fc.record({ name, value: fc.nat({ max: 3 }) }),
      fc.record({ names: fc.array(name, { maxLength: 3 }) }),
    );
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 30 }), async (steps) => {
        const { leader, follower, write, read } = lagging();
        const [values, writtenAt] = [new Map<number, number>(), new Map<number, number>()];
        let [index, applied] = [0, 0];
        for (const action of steps) {
          if ("value" in action) {
            if (action.value === 0 && !values.get(action.name)) continue;
            await write(row(action.name), action.value);
            values.set(action.name, action.value);
            writtenAt.set(action.name, ++index);
            continue;
          }
          const needed = Math.max(applied, ...action.names.map((each) => writtenAt.get(each) ?? 0));
          follower.waits = 0;
          const seen = await read((tx) => [tx.appliedIndex, ...action.names.map((each) => valueAt(tx, row(each)))]);
          expect(seen).toEqual([needed, ...action.names.map((each) => values.get(each) ?? 0)]);
          expect(follower.waits > 0).toBe(needed > applied);
          applied = needed;
        }
        follower.catchUp();
        expect(leader.openSnapshots).toBe(0);
      }),
    );
  });

  it("checks the rows of its second run too", async () => {
    const { follower, write, read } = lagging();
    await write(A, 1);
    await write(B, 2);
    expect([await read((tx) => [valueAt(tx, A), valueAt(tx, B)]), follower.waits]).toEqual([[1, 2], 2]);
  });

  it("stops before it uses an outdated row", async () => {
    const { write, read } = lagging();
    await write(A, 1);
    await write(B, 1);
    const seen: number[] = [];
    await read((tx) => seen.push(valueAt(tx, A)));
    expect(seen).toEqual([1]);
  });

  it.each([
    ["returns", () => "absent"],
    [
      "throws",
      () => {
        throw new Error("absent");
      },
    ],
  ])("runs again if its body catches the interruption and %s", async (_, instead) => {
    const { write, read } = lagging();
    await write(A, 1);
    await write(B, 1);
    const body = (tx: Transaction) => {
      try {
        return valueAt(tx, A);
      } catch {
        return instead();
      }
    };
    expect(await read(body)).toBe(1);
  });

  it("throws an error at once if its rows are current", async () => {
    const { follower, write, read } = lagging();
    await write(B, 1);
    await expect(read((tx) => Promise.reject(new Error(`value ${valueAt(tx, A)}`)))).rejects.toThrow("value 0");
    expect(follower.waits).toBe(0);
  });

  it("accepts a state below the awaited index, which a read index has confirmed", async () => {
    const { follower, write, read, waitBy } = lagging();
    await write(A, 1);
    let waits = 0;
    waitBy(async () => {
      if (++waits > 1) throw new Error("it waits again");
      return follower.localSnapshot();
    });
    expect(await read((tx) => valueAt(tx, A))).toBe(0);
  });

  it("fails with its wait, and keeps no snapshot", async () => {
    const { leader, follower, write, read, waitBy } = lagging();
    await write(A, 1);
    waitBy(() => Promise.reject(new UnavailableError("the deadline has passed")));
    await expect(read((tx) => valueAt(tx, A))).rejects.toBeInstanceOf(UnavailableError);
    follower.catchUp();
    expect(leader.openSnapshots).toBe(0);
  });

  it("waits as any other after a write of an epoch, and if it does not ask for a read set", async () => {
    const { follower, write, read } = lagging();
    await write(EPOCH_KEY, 1);
    expect(await read((tx) => tx.appliedIndex)).toBe(1);
    follower.fallBehind();
    await write(B, 1);
    expect((await runTransaction(follower, (tx) => tx.appliedIndex, { ...WAIT, mode: "read" })).result).toBe(2);
  });
});
