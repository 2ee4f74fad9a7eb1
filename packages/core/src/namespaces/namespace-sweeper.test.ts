import type { MemoryCluster } from "@strongroom/system/testing";
import { addTenant, sweepTenants, tenantLease, tenantScene, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const DENIED = /^permission_denied/;

let world: MemoryCluster;
let alice: string;

beforeEach(async () => {
  world = await tenantScene();
  alice = await addTenant(world, "a/");
});

describe("the deletion of a namespace", () => {
  it("is continued by the next leader, revokes all leases and leaves no row behind", async () => {
    const { store, outside } = world;
    await world.write("sys/trash/config", { retention: 0 });
    // The first deletion also writes the count of the namespaces in the trash.
    const before = (await store.rowCount()) + 1;
    for (let dies = 1; dies < 40; dies++) {
      const token = await addTenant(world, "b/");
      await world.write("b/secret/x", { value: "1" });
      await world.write("b/cubbyhole/x", { value: "1" }, { token });
      await world.write("b/auth/token/create");
      await tenantLease(world, "b/", { token });
      await tenantLease(world, "b/");
      await world.data("delete", "sys/namespaces/b");
      const commit = store.commit.bind(store);
      let commits = 0;
      store.commit = (draft, options) => {
        if (++commits === dies) store.setLeadership({ leader: true, raftTerm: store.raftTerm() + 1 });
        return commit(draft, options);
      };
      await sweepTenants(world.node);
      await world.node.core.background.run("scheduler");
      store.commit = commit;
      // Claims of the node that died become due again after their timeout.
      world.time.advance(120_000);
      await sweepTenants(world.other);
      await world.other.core.background.run("scheduler");
      expect([await store.rowCount(), outside.live.size], `died at command ${dies}`).toEqual([before, 0]);
      if (commits < dies) return;
    }
    expect.unreachable("a deletion takes a bounded number of commands");
  });

  it("invalidates its tokens at once, and for a later namespace with the same name", async () => {
    const batch = (await world.logIn("a/auth/token/create-orphan", { type: "batch", policies: ["admin"] })).token;
    await world.data("delete", "sys/namespaces/a");
    expect(await world.other.code("read", "a/secret/x")).toMatch(/^namespace_not_found/);
    expect(await world.other.code("update", "sys/namespaces/a")).toMatch(/is being deleted/);
    expect(await world.other.code("read", "auth/token/lookup-self", { token: batch })).toMatch(DENIED);
    expect(await world.other.code("read", "a/sys/leases/count", { token: batch })).toMatch(DENIED);
    await sweepTenants(world.node);
    await addTenant(world, "a/");
    for (const token of [alice, batch]) expect(await world.other.code("read", "a/secret/x", { token })).toMatch(DENIED);
  });

  it("waits for no timer", async () => {
    await tenantLease(world, "a/", { token: alice });
    world.node.core.background.start();
    await world.data("delete", "sys/namespaces/a");
    await expect.poll(() => world.read("sys/namespaces/a"), { timeout: 20_000 }).toBeUndefined();
    await world.node.core.close();
  });

  it("waits for a lease that cannot be revoked until an operator forces it", async () => {
    const leaseId = await tenantLease(world, "a/");
    world.outside.failing = true;
    await world.data("delete", "sys/namespaces/a");
    for (let i = 0; i < 8; i++) {
      await sweepTenants(world.node);
      world.time.advance(400_000);
    }
    expect(await world.read("sys/namespaces/a")).toMatchObject({ tainted: true });
    expect(await world.read("sys/leases")).toMatchObject({ leases: [] });
    const query = new Map([["include_child_namespaces", ["true"]]]);
    expect(await world.read("sys/leases", { query })).toMatchObject({ leases: [{ lease_id: leaseId }] });
    await world.write("a/sys/leases/revoke-force/db", { sync: false });
    await sweepTenants(world.node);
    expect(await world.read("sys/namespaces/a")).toBeUndefined();
  });

  it("is refused while it has a child, even one that is created at the same time", async () => {
    const child = wireCode(world.write("a/sys/namespaces/b"));
    const outcomes = await Promise.all([child, world.other.code("delete", "sys/namespaces/a")]);
    expect(outcomes.filter((outcome) => outcome === "ok")).toHaveLength(1);
  });
});
