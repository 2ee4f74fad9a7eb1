import { getEventListeners } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { Claims, LONGEST_CLAIM } from "./claims.ts";
import { raiseClusterVersion, SUPPORTED_VERSION } from "./cluster-version-row.ts";
import { KEY_KIND } from "./keys.ts";
import { LIMITS } from "./limits.ts";
import { runTransaction } from "./run-transaction.ts";
import type { ReplicatedStore } from "./store.ts";
import { DistantStore } from "./testing/distant-store.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import type { Transaction } from "./transaction.ts";

const HOT = Uint8Array.of(KEY_KIND.barrier, 1);
const OTHER = Uint8Array.of(KEY_KIND.barrier, 2);
const COLD = Uint8Array.of(KEY_KIND.barrier, 3);

const increment =
  (key: Uint8Array) =>
  (tx: Transaction): void =>
    tx.put(key, 0, Uint8Array.of((tx.get(key)?.value[0] ?? 0) + 1));

async function cluster() {
  const time = new VirtualTime();
  const leader = new MemoryStore({ clock: time, timers: time });
  const wait = (limitMs = 10_000) => ({ deadlineMs: time.monotonicMs() + limitMs });
  const write = (store: ReplicatedStore, body: (tx: Transaction) => unknown, limitMs?: number) =>
    runTransaction(store, body, { mode: "write", ...wait(limitMs) });
  await write(leader, (tx) => raiseClusterVersion(tx, SUPPORTED_VERSION));
  const sleep = (ms: number) => new Promise<void>((resolve) => time.after(ms, resolve));
  /** Runs `work` while a client of the leader increments each of `keys` every 5 ms. */
  const beside = async <T>(keys: readonly Uint8Array[], work: Promise<T>): Promise<T> => {
    const stop = new AbortController();
    const rivals = keys.map(async (key) => {
      while (!stop.signal.aborted) await write(leader, increment(key)).then(() => sleep(5));
    });
    try {
      return await time.advanceUntil(work);
    } finally {
      stop.abort();
      await time.advanceUntil(Promise.all([...rivals, sleep(100)]));
    }
  };
  const claimRows = async () => (await leader.rows()).filter(({ key }) => key[0] === KEY_KIND.claim);
  return { time, leader, wait, write, beside, claimRows };
}

describe("a transaction on a distant node", () => {
  it("gets a row that the leader's clients change all the time after three losses, and leaves no claim", async () => {
    const { leader, write, beside, claimRows } = await cluster();
    const far = new DistantStore(leader, 30);
    await beside([HOT], write(far, increment(HOT)));
    expect(far.lost).toHaveLength(3);
    expect(await claimRows()).toEqual([]);
  });

  it.each([
    { rows: 1, commands: 2 },
    { rows: LIMITS.mutations, commands: 3 },
  ])("releases its claim in its own command if that has room: $rows rows", async ({ rows, commands }) => {
    const { leader, write, beside, claimRows } = await cluster();
    const far = new DistantStore(leader, 30);
    const body = (tx: Transaction): void => {
      increment(HOT)(tx);
      for (let n = 1; n < rows; n++) tx.delete(Uint8Array.of(KEY_KIND.token, n >> 16, n >> 8, n));
    };
    await beside([HOT], write(far, body));
    expect([far.applied.length, await claimRows()]).toEqual([commands, []]);
  });

  it("gets such a row from another continent, also if each attempt begins with a read", async () => {
    const { leader, write, beside } = await cluster();
    leader.timings = { ...leader.timings, roundTripMs: 1_000 };
    const far = new DistantStore(leader, 1_000);
    const slowly = async (tx: Transaction): Promise<void> => {
      (await far.linearizableSnapshot()).release();
      increment(HOT)(tx);
    };
    await beside([HOT], write(far, slowly, 30_000));
    expect(far.lost).toHaveLength(3);
  });

  it("gets through if it only depends on such rows, also on several", async () => {
    const { leader, write, beside } = await cluster();
    const far = new DistantStore(leader, 30);
    const dependent = (tx: Transaction): void => {
      tx.get(HOT);
      tx.get(OTHER);
      tx.put(COLD, 0, Uint8Array.of(1));
    };
    await beside([HOT, OTHER], write(far, dependent));
    expect(far.lost).toHaveLength(4);
  });

  it("takes turns with the transactions of other distant nodes", async () => {
    const { leader, write, beside } = await cluster();
    const nodes = [10, 30, 100].map((delayMs) => new DistantStore(leader, delayMs));
    const client = async (store: DistantStore): Promise<void> => {
      for (let i = 0; i < 3; i++) await write(store, increment(HOT));
    };
    await beside([HOT], Promise.all(nodes.map(client)));
    for (const { lost } of nodes) expect(lost.length).toBeLessThanOrEqual(3 * 5);
  });
});

describe("the claim of a node that died", () => {
  it("delays only its own row, lapses, and is deleted with the next claim", async () => {
    const { time, leader, wait, write, claimRows } = await cluster();
    const claims = new Claims(leader);
    await claims.claim([HOT], { age: 0, attemptMs: 60_000 }, wait());
    await write(leader, increment(COLD));
    await time.advanceUntil(write(leader, increment(HOT)));
    expect(time.monotonicMs()).toBe(LONGEST_CLAIM.leastMs);
    const next = await claims.claim([OTHER], { age: 1, attemptMs: 1 }, wait());
    expect((await claimRows()).map(({ key }) => [...key])).toEqual(next.map((key) => [...key]));
  });

  it("never takes more than half of the time that another transaction has left", async () => {
    const { time, leader, wait, write } = await cluster();
    await new Claims(leader).claim([HOT], { age: 0, attemptMs: 60_000 }, wait());
    await time.advanceUntil(write(leader, increment(HOT), 400));
    expect(time.monotonicMs()).toBe(200);
  });
});

describe("the wait for a claim", () => {
  const LONG = { age: 0, attemptMs: 60_000 };

  it.each(["release", "abort"])("ends at its %s, and leaves no listener, timer or snapshot", async (event) => {
    const { time, leader, wait } = await cluster();
    const [claims, abort] = [new Claims(leader), new AbortController()];
    const rows = await claims.claim([HOT], LONG, wait());
    const ended = vi.fn();
    vi.spyOn(leader, "onInvalidation").mockReturnValue(ended);
    const options = { mode: "write", signal: abort.signal, ...wait() } as const;
    const waiting = runTransaction(leader, increment(HOT), options).then(() => "release", String);
    await nextTurn();
    if (event === "release") await claims.release(rows);
    else abort.abort(event);
    expect(await Promise.race([waiting, nextTurn("still waits")])).toBe(event);
    await claims.release(rows);
    time.advance(10_000);
    expect([ended.mock.calls.length, getEventListeners(abort.signal, "abort"), leader.openSnapshots]).toEqual([
      1,
      [],
      0,
    ]);
  });

  it("begins when the node has the claim's row, and respects the last 1,024 claims", async () => {
    const { leader, wait } = await cluster();
    const claims = new Claims(leader);
    const isClaimed = () => claims.claimedForMs({ guards: [], mutations: [{ kind: "delete", key: HOT }] }, 1) > 0;
    leader.lagBehind();
    await claims.claim([HOT], LONG, wait());
    expect(isClaimed()).toBe(false);
    leader.catchUp();
    await claims.claim(
      Array.from({ length: 1023 }, (_, n) => Uint8Array.of(KEY_KIND.token, n >> 8, n)),
      LONG,
      wait(),
    );
    expect(isClaimed()).toBe(true);
    await claims.claim([OTHER], LONG, wait());
    expect(isClaimed()).toBe(false);
  });

  it("is skipped for a key that leaves no room for the claim's own bytes", async () => {
    const { leader, wait } = await cluster();
    const claim = (length: number) => new Claims(leader).claim([new Uint8Array(length)], LONG, wait());
    expect([(await claim(2041)).length, (await claim(2042)).length, leader.commits]).toEqual([1, 0, 2]);
  });
});
