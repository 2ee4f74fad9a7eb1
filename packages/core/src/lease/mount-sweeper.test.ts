import { VirtualTime } from "@strongroom/runtime/testing";
import { runTransaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { leaseEngine, OutsideWorld, TestNode, wireCode, withoutMount } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { Mounts } from "../mounts/mounts.ts";

let time: VirtualTime;
let store: MemoryStore;
let outside: OutsideWorld;
let nodes: TestNode[];

/** Nodes with one shared state; background work runs only when a test calls it. */
beforeEach(async () => {
  time = new VirtualTime();
  store = new MemoryStore({ clock: time, timers: time });
  outside = new OutsideWorld();
  nodes = [1, 2].map((seed) => new TestNode([leaseEngine(outside)], { seed, store, background: false }));
  const [first, second] = nodes as [TestNode, TestNode];
  await first.initialize();
  await second.join(first);
});

const TASKS = ["mount-sweep", "lease-expiry", "mount-sweep"] as const;
const work = async (node: TestNode): Promise<void> => {
  for (const task of TASKS) await node.core.background.run(task);
};

/** As a request does when leases were issued since it has revoked the others. */
async function disable(): Promise<void> {
  const mounts = new Mounts((nodes[0] as TestNode).barrier, []);
  await runTransaction(store, (tx) => mounts.change(tx, (state) => withoutMount(state, "db/")), {
    mode: "write",
    deadlineMs: Number.POSITIVE_INFINITY,
  });
}

describe("the removal of a mount", () => {
  it("is continued by the next leader, wherever the previous one stopped, and leaves nothing behind", async () => {
    const [first, second] = nodes as [TestNode, TestNode];
    const empty = await store.rowCount();
    for (let dies = 1; dies < 40; dies++) {
      await first.call("update", "sys/mounts/db", { body: { type: "lease-test" } });
      for (let i = 0; i < 600; i += 60) await first.call("update", `db/roles/r${i}`, { body: { ttl: "1h" } });
      for (let i = 0; i < 3; i++) await first.call("read", "db/creds/r0");
      await disable();
      // The leader loses its term at its nth command, and another takes over.
      const commit = store.commit.bind(store);
      let commits = 0;
      store.commit = (draft, options) => {
        if (++commits === dies) store.setLeadership({ leader: true, raftTerm: store.raftTerm() + 1 });
        return commit(draft, options);
      };
      await work(first);
      store.commit = commit;
      expect(await wireCode(second.call("read", "db/creds/r0"))).toMatch(/^unsupported_path/);
      // Claims of the node that died become due again after their timeout.
      time.advance(120_000);
      await work(second);
      expect([await store.rowCount(), outside.live.size], `died at command ${dies}`).toEqual([empty, 0]);
      if (commits < dies) return;
    }
    expect.unreachable("a removal takes a bounded number of commands");
  });

  it("waits for leases that cannot be revoked, and keeps their rows", async () => {
    const [first] = nodes as [TestNode];
    await first.call("update", "sys/mounts/db", { body: { type: "lease-test" } });
    await first.call("update", "db/roles/a", { body: { ttl: "1h" } });
    await first.call("read", "db/creds/a");
    const rows = await store.rowCount();
    outside.failing = true;
    await disable();
    for (let i = 0; i < 8; i++) {
      await work(first);
      time.advance(400_000);
    }
    expect(await store.rowCount()).toBe(rows);
    outside.failing = false;
    await first.call("update", "sys/leases/revoke-force/db", { body: { sync: false } });
    await first.core.background.run("lease-tasks");
    await work(first);
    expect([(await store.rowCount()) < rows - 3, outside.live.size]).toEqual([true, 0]);
  });
});
