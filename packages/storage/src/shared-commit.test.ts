import { setImmediate as nextTurn } from "node:timers/promises";
import { sleep } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { Claims } from "./claims.ts";
import { raiseClusterVersion, SUPPORTED_VERSION } from "./cluster-version-row.ts";
import { EPOCH_KEY, prefixRange } from "./keys.ts";
import { LIMITS } from "./limits.ts";
import { UNPACED } from "./pacer.ts";
import { runTransaction, type TransactionOptions } from "./run-transaction.ts";
import { mayJoin } from "./shared-commit.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import type { Transaction } from "./transaction.ts";

const HOT = Uint8Array.of(0x20, 0);
const ONE = Uint8Array.of(1);
const cold = (owner: number, n = 0) => Uint8Array.of(0x21, owner, n >> 8, n & 0xff);
const times = (count: number, step: (n: number) => unknown) => Array.from({ length: count }, (_, n) => step(n));

type More = (tx: Transaction, id: number) => unknown;

/** Opens a line at `HOT`, whose first transaction waits for `go`. Each transaction returns the number that it wrote. */
async function line(firstSignal?: AbortSignal) {
  const time = new VirtualTime();
  const store = new MemoryStore({ clock: time, timers: time });
  const alone = (body: (tx: Transaction) => void) => runTransaction(store, body, { mode: "write", deadlineMs: 10_000 });
  await alone((tx) => raiseClusterVersion(tx, SUPPORTED_VERSION));
  const ends: Promise<{ at: unknown; end: unknown }>[] = [];
  const join = (more?: More, options?: Partial<TransactionOptions>) => {
    const id = ends.length;
    const body = async (tx: Transaction) => {
      const next = (tx.get(HOT)?.value[0] ?? 0) + 1;
      await more?.(tx, id);
      tx.put(HOT, 0, Uint8Array.of(next));
      return next;
    };
    ends.push(
      runTransaction(store, body, { mode: "write", sharesCommit: true, deadlineMs: 10_000, ...options }).then(
        ({ result, revision }) => ({ at: revision?.index, end: result }),
        (error) => ({ at: "none", end: error.code ?? error.message }),
      ),
    );
    return nextTurn();
  };
  const gate = Promise.withResolvers<void>();
  const lose = () => alone((tx) => tx.put(HOT, 0, Uint8Array.of(0)));
  await join((tx) => (tx.contended ? gate.promise : lose()), { signal: firstSignal });
  /** Returns the results, grouped by command. */
  const go = async () => {
    await nextTurn();
    gate.resolve();
    const all = await time.advanceUntil(Promise.all(ends));
    store.catchUp();
    expect(store.openSnapshots).toBe(0);
    return [...Map.groupBy(all, ({ at }) => at).values()].map((group) => group.map(({ end }) => end));
  };
  return { time, store, alone, join, go, ends };
}

describe("writers that wait for one row", () => {
  it("commit together, each on the writes before it, up to 65 in a command", async () => {
    const { join, go } = await line();
    times(66, () => join());
    expect(await go()).toEqual([times(65, (n) => n + 1), [66, 67]]);
  });

  it.each<[string, More]>([
    ["bytes", (tx, id) => times(5, (n) => tx.put(cold(id, n), 0, new Uint8Array(LIMITS.rowBytes)))],
    ["writes", (tx, id) => times(LIMITS.mutations / 2, (n) => tx.put(cold(id, n), 0, ONE))],
    ["guards", (tx, id) => times(LIMITS.guards / 2, (n) => tx.get(cold(id, n)))],
    ["rows of the feed", (tx) => times(129, () => tx.append(0, ONE))],
  ])("begin a new command before one has too many %s", async (_, more) => {
    const { join, go } = await line();
    times(2, () => join(more));
    expect(await go()).toEqual([[1, 2], [3]]);
  });

  it("begin a new command after a raised epoch, and after a slow transaction", async () => {
    const { time, join, go } = await line();
    await join((tx) => tx.put(EPOCH_KEY, 0, ONE));
    await join();
    await join((tx) => tx.earlier && time.advance(250));
    await join();
    expect(await go()).toEqual([[1, 2], [3, 4], [5]]);
  });

  it.each<[string, More]>([
    ["is refused after their writes", (tx) => tx.earlier && Promise.reject(new Error("refused"))],
    ["takes one of their rows from a cache", (tx) => tx.know(HOT, undefined)],
    ["takes the revision of such a row from a cache", (tx) => tx.guard(HOT, { index: 2, position: 0 })],
    ["reads a range", (tx) => tx.iterate(prefixRange(HOT))],
  ])("leave out a transaction that %s", async (_, more) => {
    const { join, go } = await line();
    await join(more);
    await join();
    expect(await go()).toEqual([[1, 2], [3]]);
  });

  it("commit and go on without a passenger that stalls, which runs again only after that run", async () => {
    const { time, join, go } = await line();
    const runs: string[] = [];
    await join();
    await join(async (tx) => {
      if (tx.earlier) await sleep(time, 5000);
      runs.push(tx.earlier ? "as a passenger" : "alone");
    });
    times(2, () => join());
    expect(await go()).toEqual([[1, 2], [5], [3, 4]]);
    expect(runs).toEqual(["alone", "as a passenger", "alone"]);
  });

  it("leave out a transaction whose ReadIndex is above their state", async () => {
    const { store, alone, join, go } = await line();
    store.lagBehind();
    await alone((tx) => tx.put(cold(0), 0, ONE));
    await join((tx) => expect.soft(tx.peek(cold(0))).toBeDefined(), { fresh: true });
    expect(await go()).toEqual([[1], [2]]);
  });

  it("leave out a transaction that writes a claimed row", async () => {
    const { store, join, go } = await line();
    await new Claims(store).claim([cold(1)], { age: 0, attemptMs: 1 }, { deadlineMs: 10_000 });
    await join((tx) => tx.put(cold(1), 0, ONE));
    expect(await go()).toEqual([[1], [2]]);
  });

  it("do not run on the writes of a transaction that has already lost", async () => {
    const { alone, join, go } = await line();
    const seen: unknown[] = [];
    await join((tx) => tx.earlier && seen.push(tx.get(HOT)?.value[0]));
    await alone((tx) => tx.put(HOT, 0, Uint8Array.of(10)));
    expect([await go(), seen]).toEqual([[[11, 12]], [11]]);
  });

  it("try again together if the first one loses, and otherwise without the loser", async () => {
    for (const [key, commands] of [
      [HOT, [[2, 3, 4]]],
      [cold(0), [[1], [2, 3]]],
    ] as const) {
      const { alone, join, go } = await line();
      let rival: Promise<unknown> | undefined;
      await join(async (tx) => {
        tx.get(key);
        if (tx.earlier) rival ??= alone((other) => other.put(key, 0, ONE));
        await rival;
      });
      await join();
      expect(await go()).toEqual(commands);
    }
  });

  it("are told of their commit although their deadlines pass or their clients leave meanwhile", async () => {
    const abort = new AbortController();
    const { time, store, join, go } = await line(abort.signal);
    await join();
    await join((tx) => tx.earlier && abort.abort(), { signal: abort.signal });
    store.onInvalidation(() => time.advance(20_000));
    expect(await go()).toEqual([[1, 2, 3]]);
  });

  it.each([
    ["unknown-applied", [["outcome_unknown", "outcome_unknown"]]],
    ["not-committed", [[1], [2]]],
  ] as const)("share only an outcome that may have taken effect: %s", async (failure, ends) => {
    const { store, join, go } = await line();
    await join();
    store.failCommits(failure);
    expect(await go()).toEqual(ends);
  });

  it.each([
    ["has much less time", 5000, 0],
    ["has much more time", 20_000, 0],
    ["runs slowly", 10_000, 1000],
  ])("are passed by a newcomer that %s", async (_, deadlineMs, runMs) => {
    const { time, join, go } = await line();
    await join(() => time.advance(runMs), { deadlineMs });
    expect(await go()).toEqual([[2], [1]]);
  });

  it("guard a fence that an earlier one has written without reading it", async () => {
    const { alone, join, go } = await line();
    let rival: Promise<unknown> | undefined;
    await join((tx) => tx.put(cold(0), 0, ONE));
    await join(async (tx) => {
      tx.get(cold(0));
      if (tx.earlier) rival ??= alone((other) => other.put(cold(0), 0, ONE));
      await rival;
    });
    expect(await go()).toEqual([[1], [2], [3]]);
  });

  it("charge each run to the pacer of its own request", async () => {
    const { join, go } = await line();
    const pacer = { ...UNPACED };
    await join((tx) => expect(tx.pacer).toBe(pacer), { pacer });
    expect(await go()).toEqual([[1, 2]]);
  });

  it("spend at most a quarter of the time that is left on gathering", async () => {
    const { time, join, go } = await line();
    await join((tx) => tx.earlier && time.advance(100));
    await join();
    time.advance(9600);
    expect(await go()).toEqual([[1, 2], [3]]);
  });

  it("can leave again after a read has failed during the gathering", async () => {
    const { join, go, ends } = await line();
    const abort = new AbortController();
    using claimed = vi.spyOn(Claims.prototype, "claimedForMs");
    const fail = (): never => {
      abort.abort(new Error("left"));
      throw new Error("damaged");
    };
    const order: string[] = [];
    // The next in line waits, so only the abort can end the one behind it.
    await join((tx) => !tx.earlier && abort.signal.aborted && nextTurn().then(() => order.push("next")));
    await join((tx) => tx.earlier && claimed.mockImplementationOnce(fail), { signal: abort.signal });
    void ends[2]?.then(() => order.push("left"));
    expect([await go(), order]).toEqual([
      [["damaged", "left"], [1]],
      ["left", "next"],
    ]);
  });
});

describe("a burst at a row whose line has closed", () => {
  it.each([
    { pauseMs: 999, sharesCommit: true, proposals: 2 },
    { pauseMs: 1000, sharesCommit: true, proposals: 6 },
    { pauseMs: 0, sharesCommit: false, proposals: 9 },
  ])("takes $proposals proposals after $pauseMs ms (shares: $sharesCommit)", async (burst) => {
    const { time, store, join, go } = await line();
    await go();
    time.advance(burst.pauseMs);
    const commit = vi.spyOn(store, "commit");
    times(5, () => join(undefined, { sharesCommit: burst.sharesCommit }));
    expect((await go()).flat()).toEqual([1, 2, 3, 4, 5, 6]);
    expect(commit).toHaveBeenCalledTimes(burst.proposals);
  });
});

it("lets a transaction join that has 0.7 to 1.4 times the first one's time left", () => {
  const passenger = { age: 0, mayFollow: true, run: async () => undefined };
  const joins = (leftMs: number) => mayJoin({ ...passenger, deadlineMs: 1000 + leftMs }, { deadlineMs: 1100 }, 1000);
  expect([69, 70, 140, 141].filter(joins)).toEqual([70, 140]);
});
