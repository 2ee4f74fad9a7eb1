import { StrongroomError } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  CommandRejectedError,
  LeadershipLostError,
  NotCommittedError,
  OutcomeUnknownError,
  TooLargeError,
  UnavailableError,
} from "./errors.ts";
import { EPOCH_KEY } from "./keys.ts";
import { LIMITS } from "./limits.ts";
import { runTransaction } from "./run-transaction.ts";
import { guardEpoch } from "./testing/guard-epoch.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import type { Transaction } from "./transaction.ts";

const A = Uint8Array.of(0x20, 1);
const B = Uint8Array.of(0x20, 2);
const one = Uint8Array.of(0, 0, 0, 1);

/** A response that depends on the state, as a 404 or a failed check-and-set does. */
class NotThereError extends StrongroomError {
  readonly code = "not_there";
  readonly fromState = true;
}

const time = new VirtualTime();
let store: MemoryStore;

beforeEach(() => {
  store = new MemoryStore({ clock: time, timers: time });
});

afterEach(() => {
  store.catchUp();
  expect(store.openSnapshots).toBe(0);
});

const number = (bytes: Uint8Array | undefined): number =>
  bytes === undefined ? 0 : new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);

function increment(transaction: Transaction, key: Uint8Array): number {
  const next = number(transaction.get(key)?.value) + 1;
  const value = new Uint8Array(4);
  new DataView(value.buffer).setUint32(0, next);
  transaction.put(key, 0, value);
  return next;
}

const deadlineMs = (): number => time.monotonicMs() + 1000;
const write = <T>(body: (transaction: Transaction) => Promise<T> | T) =>
  runTransaction(store, body, { mode: "write", deadlineMs: deadlineMs() });
const read = <T>(body: (transaction: Transaction) => Promise<T> | T) =>
  runTransaction(store, body, { mode: "read", deadlineMs: deadlineMs() });
const put = (key: Uint8Array) => write((transaction) => transaction.put(key, 0, one));

describe("runTransaction, reading", () => {
  it("reads a linearizable state, even on a node that is behind", async () => {
    store.lagBehind();
    await put(A);
    expect(await read((transaction) => transaction.get(A)?.value)).toEqual({ result: one, readIndex: 1 });
  });

  it("asserts against writes", async () => {
    await expect(read((transaction) => transaction.put(A, 0, one))).rejects.toThrow("mode write");
  });

  it("passes on what the body throws", async () => {
    await expect(
      read(() => {
        throw new NotThereError("nothing here");
      }),
    ).rejects.toBeInstanceOf(NotThereError);
  });

  it("releases the snapshot even if the body left an iterator open", async () => {
    await read((transaction) => void transaction.iterate({ gte: A, lt: B }));
  });
});

describe("runTransaction, writing", () => {
  it("commits nothing of an abandoned run, and does not repeat it on a fresher state", async () => {
    store.lagBehind();
    await put(A);
    let runs = 0;
    const abandon = (transaction: Transaction): number => {
      transaction.put(B, 0, one);
      transaction.abandon();
      return ++runs;
    };
    expect(await write(abandon)).toEqual({ result: 1 });
    expect((await read((transaction) => transaction.get(B))).result).toBeUndefined();
  });

  it("commits the writes of the body once, and returns the revision", async () => {
    expect(await write((transaction) => increment(transaction, A))).toEqual({
      result: 1,
      revision: { index: 1, position: 0 },
    });
    expect(store.commits).toBe(1);
  });

  it("needs no read index when it commits", async () => {
    let linearizable = 0;
    const original = store.linearizableSnapshot.bind(store);
    store.linearizableSnapshot = (options) => {
      linearizable++;
      return original(options);
    };
    await write((transaction) => increment(transaction, A));
    expect(linearizable).toBe(0);
  });

  it("runs again on a newer state after a conflict, even if the local state does not have it yet", async () => {
    store.lagBehind();
    await put(A);
    let runs = 0;
    const { result } = await write((transaction) => {
      runs++;
      return increment(transaction, A);
    });
    expect([runs, result]).toEqual([2, 2]);
  });

  it("begins on a fresh state if required, so that unguarded reads are fresh too", async () => {
    store.lagBehind();
    await put(A);
    const body = (transaction: Transaction): boolean => {
      transaction.put(B, 0, one);
      return transaction.peek(A) !== undefined;
    };
    expect((await write(body)).result).toBe(false);
    const options = { mode: "write", fresh: true, deadlineMs: deadlineMs() } as const;
    expect((await runTransaction(store, body, options)).result).toBe(true);
  });

  it("returns no response from a state that may be old, if nothing was written", async () => {
    store.lagBehind();
    await put(A);
    const seen: boolean[] = [];
    const { result } = await write((transaction) => {
      seen.push(transaction.get(A) !== undefined);
      return seen.at(-1);
    });
    expect([result, seen]).toEqual([true, [false, true]]);
  });

  it("needs no second read index for a request, once its state has reached the first", async () => {
    const asked = vi.spyOn(store, "linearizableSnapshot");
    store.lagBehind();
    await put(A);
    const { readIndex } = await write(() => {});
    const options = { mode: "write", readIndex, deadlineMs: deadlineMs() } as const;
    const look = () => runTransaction(store, (transaction) => transaction.get(A)?.value, options);
    expect((await look()).result).toEqual(one);
    expect(asked).toHaveBeenCalledTimes(2);
    store.catchUp();
    expect((await look()).result).toEqual(one);
    expect(asked).toHaveBeenCalledTimes(2);
  });

  it("returns no refusal from a state that may be old", async () => {
    store.lagBehind();
    await put(A);
    const { result } = await write((transaction) => {
      transaction.put(B, 0, one);
      if (transaction.get(A) === undefined) throw new NotThereError("nothing here");
      return "found";
    });
    expect(result).toBe("found");
  });

  it("returns a result at once if its state is as new as the read index", async () => {
    await put(A);
    let runs = 0;
    const failing = write((transaction) => {
      runs++;
      transaction.put(B, 0, one);
      throw new NotThereError("nothing here");
    });
    await expect(failing).rejects.toBeInstanceOf(NotThereError);
    expect(runs).toBe(1);
    expect(store.commits).toBe(1);
  });

  it("throws errors that do not depend on the state at once", async () => {
    store.lagBehind();
    await put(A);
    let runs = 0;
    const failing = write(async () => {
      runs++;
      throw new RangeError("a bad request");
    });
    await expect(failing).rejects.toBeInstanceOf(RangeError);
    expect(runs).toBe(1);
  });

  it("runs again after a change of the epoch, without waiting in the queue", async () => {
    let runs = 0;
    const { result } = await write(async (transaction) => {
      guardEpoch(transaction);
      if (runs++ === 0) await put(EPOCH_KEY);
      return increment(transaction, A);
    });
    expect([runs, result]).toEqual([2, 1]);
  });

  it("abandons work whose Raft term has ended", async () => {
    const failing = write((transaction) => {
      transaction.guardRaftTerm(1);
      store.setLeadership({ leader: false, raftTerm: 2 });
      transaction.put(A, 0, one);
    });
    await expect(failing).rejects.toBeInstanceOf(LeadershipLostError);
    expect(await store.rows()).toEqual([]);
  });

  it("stops retrying at the deadline", async () => {
    const failing = write(async (transaction) => {
      transaction.get(A);
      await put(A);
      time.advance(500);
      transaction.put(B, 0, one);
    });
    await expect(failing).rejects.toBeInstanceOf(NotCommittedError);
    expect((await store.rows()).map(({ key }) => key)).toEqual([A]);
  });

  it("passes on the failure of a commit, and does not retry it", async () => {
    for (const [failure, expected] of [
      ["not-committed", NotCommittedError],
      ["unknown-lost", OutcomeUnknownError],
      ["unknown-applied", OutcomeUnknownError],
      ["unavailable", UnavailableError],
    ] as const) {
      store.failCommits(failure);
      await expect(write((transaction) => increment(transaction, A))).rejects.toBeInstanceOf(expected);
    }
    expect(store.commits).toBe(1);
  });

  it("names a command that the cluster refused", async () => {
    store.commit = () => Promise.resolve({ outcome: "rejected", reason: "an unknown proposer" });
    await expect(put(A)).rejects.toThrow(CommandRejectedError);
    await expect(put(A)).rejects.toThrow("an unknown proposer");
  });

  it("proposes no command that is too large", async () => {
    const failing = write((transaction) => {
      for (let i = 0; i <= LIMITS.mutations; i++) transaction.delete(Uint8Array.of(0x20, i >> 8, i & 0xff));
    });
    await expect(failing).rejects.toBeInstanceOf(TooLargeError);
  });

  it("stops before each run if its signal is aborted", async () => {
    const controller = new AbortController();
    const options = { mode: "write", deadlineMs: deadlineMs(), signal: controller.signal } as const;
    let runs = 0;
    const failing = runTransaction(
      store,
      async (transaction) => {
        runs++;
        transaction.get(A);
        await put(A);
        controller.abort(new Error("the client went away"));
        transaction.put(B, 0, one);
      },
      options,
    );
    await expect(failing).rejects.toThrow("went away");
    await expect(runTransaction(store, () => runs++, options)).rejects.toThrow("went away");
    expect(runs).toBe(1);
  });
});

describe("concurrent transactions", () => {
  it("lose no increment, and each loses one conflict at most", async () => {
    let runs = 0;
    const results = await Promise.all(
      Array.from({ length: 50 }, () =>
        write((transaction) => {
          runs++;
          return increment(transaction, A);
        }),
      ),
    );
    expect(results.map(({ result }) => result).sort((a, b) => a - b)).toEqual(
      Array.from({ length: 50 }, (_, i) => i + 1),
    );
    // The first wins. Each of the others loses once and then has the row to itself.
    expect(runs).toBe(50 + 49);
  });

  it("change the epoch in turn, so that a slow one is not overtaken for ever", async () => {
    const change = (yields: number) =>
      write(async (transaction) => {
        guardEpoch(transaction);
        for (let i = 0; i < yields; i++) await Promise.resolve();
        transaction.put(EPOCH_KEY, 0, one);
      });
    let changes = 0;
    const slow = change(100).then(() => changes);
    const fast = [1, 2, 3].map(async () => {
      for (let i = 0; i < 50; i++) {
        await change(0);
        changes++;
      }
    });
    expect(await slow).toBeLessThan(20);
    await Promise.all(fast);
    expect(store.commits).toBe(151);
  });

  it("do not deadlock", async () => {
    const both = (first: Uint8Array, second: Uint8Array) =>
      write((transaction) => increment(transaction, first) + increment(transaction, second));
    await Promise.all(Array.from({ length: 20 }, (_, i) => (i % 2 === 0 ? both(A, B) : both(B, A))));
    expect(await read((transaction) => [A, B].map((key) => number(transaction.get(key)?.value)))).toEqual({
      result: [20, 20],
      readIndex: 20,
    });
  });

  it("are serializable in the order of their revisions", async () => {
    const account = fc.integer({ min: 1, max: 4 });
    const transfer = fc.record({ from: account, to: account, yields: fc.nat(3), lag: fc.boolean() });
    await fc.assert(
      fc.asyncProperty(fc.array(transfer, { maxLength: 12 }), async (transfers) => {
        const bank = new MemoryStore({ clock: time, timers: time });
        const done = await Promise.all(
          transfers.map(async ({ from, to, yields, lag }) => {
            if (lag) bank.lagBehind();
            const { result, revision } = await runTransaction(
              bank,
              async (transaction) => {
                const balances = [from, to].map((name) => number(transaction.get(Uint8Array.of(0x20, name))?.value));
                for (let i = 0; i < yields; i++) await Promise.resolve();
                increment(transaction, Uint8Array.of(0x20, from));
                increment(transaction, Uint8Array.of(0x20, to));
                return balances;
              },
              { mode: "write", deadlineMs: deadlineMs() },
            );
            return { from, to, result, revision };
          }),
        );
        const order = done.toSorted(
          (a, b) =>
            (a.revision?.index ?? 0) - (b.revision?.index ?? 0) ||
            (a.revision?.position ?? 0) - (b.revision?.position ?? 0),
        );
        const model = new Map<number, number>();
        for (const { from, to, result } of order) {
          expect(result).toEqual([model.get(from) ?? 0, model.get(to) ?? 0]);
          for (const name of [from, to]) model.set(name, (model.get(name) ?? 0) + 1);
        }
        bank.catchUp();
        expect(bank.openSnapshots).toBe(0);
      }),
    );
  });
});
