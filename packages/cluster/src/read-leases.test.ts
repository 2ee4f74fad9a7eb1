import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import {
  KEY_KIND,
  type Mutation,
  makeKey,
  READ_LEASES_KEY,
  READ_LEASES_VALUE,
  runTransaction,
  UnavailableError,
} from "@strongroom/storage";
import { afterEach, describe, expect, it, vi } from "vitest";
import { PendingReads } from "./port/pending-reads.ts";
import { WorkerPort } from "./port/worker-port.ts";
import { TestCluster, type TestNode } from "./testing/nodes.ts";

const KEY = makeKey(KEY_KIND.barrier, utf8("row"));

afterEach(() => void vi.restoreAllMocks());

/** Three nodes on virtual time with read leases on, and a follower that holds one. */
async function leasedCluster() {
  const time = new VirtualTime();
  const cluster = new TestCluster({ clock: time, timers: time });
  const run = <T>(work: Promise<T>) => time.advanceUntil(work);
  await run(cluster.startVoters(3));
  const leader = await run(cluster.leader());
  const follower = cluster.nodes.find((node) => node !== leader) as TestNode;
  const commit = (mutation: Mutation) =>
    run(leader.store.commit({ guards: [], mutations: [mutation] }, cluster.within(5_000)));
  const read = async (): Promise<string> => {
    const snapshot = await follower.store.linearizableSnapshot(cluster.within(5_000));
    const value = snapshot.get(KEY)?.value;
    const text = value === undefined ? "" : fromUtf8(value);
    snapshot.release();
    return text;
  };
  const leaseReads = () => follower.shell.status().readLeases?.reads ?? 0;
  await commit({ kind: "put", key: READ_LEASES_KEY, term: 0, value: READ_LEASES_VALUE });
  await run(cluster.until(() => read().then(() => leaseReads() > 0)));
  const write = (text: string) => commit({ kind: "put", key: KEY, term: 1, value: utf8(text) });
  return { time, cluster, run, leader, follower, read, write };
}

describe("a worker of a node with a read lease", () => {
  it("reads without a message to its replica, and counts that", async () => {
    const { time, cluster, run, leader, follower, read } = await leasedCluster();
    const scheduled = vi.spyOn(WorkerPort.prototype, "schedule");
    // Time stands still, so no message could be answered.
    expect(await read()).toBe("");
    expect(scheduled).not.toHaveBeenCalled();
    expect(leader.shell.status().readLeases?.holders).toEqual([follower.id]);
    time.advance(200);
    const values = Object.fromEntries(
      follower.metrics.snapshot().families.map(({ name, series }) => [name, series[0]?.value]),
    );
    expect(values).toMatchObject({
      strongroom_read_leases_enabled: 1,
      strongroom_read_lease_held: 1,
      strongroom_read_lease_reads: 2,
    });
    await run(cluster.close());
  });

  it("sees each acknowledged write, and its invalidation before it", async () => {
    const { cluster, run, follower, read, write } = await leasedCluster();
    let invalidations = 0;
    follower.store.onInvalidation(() => invalidations++);
    for (let i = 1; i <= 10; i++) {
      await write(`value ${i}`);
      expect([await run(read()), invalidations]).toEqual([`value ${i}`, i]);
    }
    await run(cluster.close());
  });

  it("serves no read that was cancelled", async () => {
    const { cluster, run, follower } = await leasedCluster();
    const signal = AbortSignal.abort(new Error("the client has left"));
    await expect(follower.store.linearizableSnapshot({ ...cluster.within(5_000), signal })).rejects.toThrow();
    await run(cluster.close());
  });

  it("loses the lease in the moment in which its replica stops", async () => {
    const { cluster, run, follower } = await leasedCluster();
    const closed = follower.shell.close();
    expect(follower.shell.status().readLeases?.holders).toEqual([]);
    await run(closed);
    await run(cluster.close());
  });
});

describe("a read by read set", () => {
  /** The follower has an entry that writes `KEY`. Its commit waits for a third node, which holds a lease and is cut off. */
  async function withPendingWrite() {
    const { cluster, run, leader, follower } = await leasedCluster();
    const third = cluster.nodes.find((node) => node !== leader && node !== follower) as TestNode;
    const read = async (key: Uint8Array, timeoutMs = 5_000, node = follower): Promise<boolean> => {
      const options = { ...cluster.within(timeoutMs), mode: "read", byReadSet: true } as const;
      return (await runTransaction(node.store, (tx) => tx.get(key) !== undefined, options)).result;
    };
    await run(cluster.until(() => read(KEY, 5_000, third).then(() => third.shell.status().readLeases?.reads !== 0)));
    cluster.network.partition([[leader.id, follower.id], [third.id]]);
    const mutation = { kind: "put", key: KEY, term: 1, value: utf8("new") } as const;
    const committed = leader.store.commit({ guards: [], mutations: [mutation] }, cluster.within(5_000));
    await run(
      cluster.until(() => {
        const leased = follower.store.leasedState(cluster.within(5_000));
        leased?.snapshot.release();
        return leased !== undefined && leased.pending.bound > leased.snapshot.appliedIndex;
      }),
    );
    const delayed = () => follower.shell.status().readLeases?.delayedReads;
    const close = async () => {
      cluster.network.heal();
      await run(committed);
      await run(cluster.close());
    };
    return { cluster, run, leader, follower, read, committed, delayed, close };
  }

  it("needs no message while only other rows are being written", async () => {
    const { read, delayed, close } = await withPendingWrite();
    const scheduled = vi.spyOn(WorkerPort.prototype, "schedule");
    expect(await read(makeKey(KEY_KIND.barrier, utf8("other")))).toBe(false);
    expect([scheduled.mock.calls, delayed()]).toEqual([[], 0]);
    await close();
  });

  it("waits no longer than a read index for an entry that is not committed", async () => {
    const { run, read, committed, delayed, close } = await withPendingWrite();
    expect([await run(read(KEY)), delayed()]).toEqual([false, 1]);
    await run(committed);
    expect(await run(read(KEY))).toBe(true);
    await close();
  });

  it("ends with its entry if no read index arrives", async () => {
    const { run, read, close } = await withPendingWrite();
    vi.spyOn(PendingReads.prototype, "confirmed").mockReturnValue();
    expect(await run(read(KEY))).toBe(true);
    await close();
  });

  it("fails at its deadline if it gets neither", async () => {
    const { cluster, run, leader, follower, read, close } = await withPendingWrite();
    cluster.network.partition([[leader.id], [follower.id]]);
    await expect(run(read(KEY, 50))).rejects.toBeInstanceOf(UnavailableError);
    await close();
  });
});

describe("a worker with a listener that a client awaits", () => {
  it("tells its replica of the first one, and when the last has ended", async () => {
    const { cluster, run, follower } = await leasedCluster();
    const posted = vi.spyOn(WorkerPort.prototype, "post");
    const ends = [1, 2].map(() => follower.store.onInvalidation(() => {}, "awaited"));
    follower.store.onInvalidation(() => {});
    for (const end of ends) end();
    expect(posted.mock.calls).toEqual([true, false].map((isWatching) => [{ type: "watching", isWatching }]));
    await run(cluster.close());
  });
});

describe("the monotonic clock", () => {
  it("has one origin in all threads, so that a worker can tell the age of a lease", async () => {
    const beforeMs = nodeClock.monotonicMs();
    const worker = new Worker("require('node:worker_threads').parentPort.postMessage(performance.now())", {
      eval: true,
    });
    const [threadMs]: unknown[] = await once(worker, "message");
    expect(threadMs).toBeGreaterThan(beforeMs);
    expect(threadMs).toBeLessThan(nodeClock.monotonicMs());
  });
});
