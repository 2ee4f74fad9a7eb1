import { TenantWorld, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const DENIED = /^permission_denied/;

let world: TenantWorld;
let alice: string;

beforeEach(async () => {
  world = await TenantWorld.open();
  alice = await world.tenant("a/");
});

describe("the deletion of a namespace", () => {
  it("is continued by the next leader, revokes all leases and leaves no row behind", async () => {
    const { store, outside } = world;
    const before = await store.rowCount();
    for (let dies = 1; dies < 40; dies++) {
      const token = await world.tenant("b/");
      await world.write("b/secret/x", { value: "1" });
      await world.write("b/cubbyhole/x", { value: "1" }, { token });
      await world.write("b/auth/token/create");
      await world.lease("b/", { token });
      await world.lease("b/");
      await world.call("delete", "sys/namespaces/b");
      const commit = store.commit.bind(store);
      let commits = 0;
      store.commit = (draft, options) => {
        if (++commits === dies) store.setLeadership({ leader: true, raftTerm: store.raftTerm() + 1 });
        return commit(draft, options);
      };
      await world.sweep();
      store.commit = commit;
      // Claims of the node that died become due again after their timeout.
      world.time.advance(120_000);
      await world.sweep(world.other);
      expect([await store.rowCount(), outside.live.size], `died at command ${dies}`).toEqual([before, 0]);
      if (commits < dies) return;
    }
    expect.unreachable("a deletion takes a bounded number of commands");
  });

  it("invalidates its tokens at once, and for a later namespace with the same name", async () => {
    const batch = await world.token("a/auth/token/create-orphan", { type: "batch", policies: ["admin"] });
    await world.call("delete", "sys/namespaces/a");
    expect(await world.code("read", "a/secret/x")).toMatch(/^namespace_not_found/);
    expect(await world.code("update", "sys/namespaces/a")).toMatch(/is being deleted/);
    expect(await world.code("read", "auth/token/lookup-self", { token: batch })).toMatch(DENIED);
    expect(await world.code("read", "a/sys/leases/count", { token: batch })).toMatch(DENIED);
    await world.sweep();
    await world.tenant("a/");
    for (const token of [alice, batch]) expect(await world.code("read", "a/secret/x", { token })).toMatch(DENIED);
  });

  it("waits for no timer", async () => {
    await world.lease("a/", { token: alice });
    world.node.core.background.start();
    await world.call("delete", "sys/namespaces/a");
    await expect.poll(() => world.call("read", "sys/namespaces/a"), { timeout: 20_000 }).toEqual({});
    await world.node.core.close();
  });

  it("waits for a lease that cannot be revoked until an operator forces it", async () => {
    const leaseId = await world.lease("a/");
    world.outside.failing = true;
    await world.call("delete", "sys/namespaces/a");
    for (let i = 0; i < 8; i++) {
      await world.sweep();
      world.time.advance(400_000);
    }
    expect(await world.call("read", "sys/namespaces/a")).toMatchObject({ tainted: true });
    expect(await world.call("read", "sys/leases")).toMatchObject({ leases: [] });
    const query = new Map([["include_child_namespaces", ["true"]]]);
    expect(await world.call("read", "sys/leases", { query })).toMatchObject({ leases: [{ lease_id: leaseId }] });
    await world.write("a/sys/leases/revoke-force/db", { sync: false });
    await world.sweep();
    expect(await world.call("read", "sys/namespaces/a")).toEqual({});
  });

  it("is refused while it has a child, even one that is created at the same time", async () => {
    const child = wireCode(world.write("a/sys/namespaces/b"));
    const outcomes = await Promise.all([child, world.code("delete", "sys/namespaces/a")]);
    expect(outcomes.filter((outcome) => outcome === "ok")).toHaveLength(1);
  });
});
