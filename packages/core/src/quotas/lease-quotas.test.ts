import { metricsText } from "@strongroom/runtime";
import {
  addTenant,
  authOf,
  sweepTenants,
  type TestNode,
  tenantLease,
  tenantScene,
  wireCode,
} from "@strongroom/system/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";

const QUOTA = "sys/quotas/lease-count/q";
const FULL = /^overloaded: .*lease count quota exceeded/;

describe("a lease-count quota", () => {
  it("admits exactly its number of leases, however requests on two nodes race with each other", async () => {
    const rounds = fc.array(fc.record({ asked: fc.nat(40), revoked: fc.nat(20) }), { minLength: 2, maxLength: 4 });
    const property = fc.asyncProperty(fc.integer({ min: 1, max: 70 }), rounds, async (max, steps) => {
      const world = await tenantScene();
      await world.write(QUOTA, { max_leases: max });
      const live: string[] = [];
      for (const { asked, revoked } of steps) {
        const expected = Math.min(max, live.length + asked);
        const create = async (node: TestNode): Promise<void> => {
          live.push(authOf(await node.call("update", "auth/token/create", { body: { ttl: "1h" } })).token);
        };
        await Promise.all(Array.from({ length: asked }, (_, i) => wireCode(create(i % 2 ? world.node : world.other))));
        expect(live).toHaveLength(expected);
        for (const token of live.splice(0, revoked)) await world.write("auth/token/revoke", { token });
        await sweepTenants(world.node);
        expect(await world.read(QUOTA)).toMatchObject({ counter: live.length });
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 10 });
  }, 60_000);

  it("counts the existing leases of a namespace, except those of a more specific quota", async () => {
    const world = await tenantScene();
    for (const prefix of ["", "a/", "a/b/"]) await addTenant(world, prefix);
    await tenantLease(world, "a/b/");
    const counter = async (): Promise<unknown> => {
      await sweepTenants(world.node);
      return (await world.read(QUOTA))["counter"];
    };
    await world.write(QUOTA, { path: "a", max_leases: 3, inheritable: true });
    expect(await counter()).toBe(3);
    expect(await world.other.code("read", "a/b/db/creds/app")).toMatch(FULL);
    expect(await world.other.code("read", "db/creds/app")).toBe("ok");
    expect(
      await world.other.code("update", "a/auth/token/create", { body: { type: "batch" }, wrapTtlSeconds: 60 }),
    ).toBe("ok");
    await world.write(`${QUOTA}2`, { path: "a/b/db/creds/app", max_leases: 1 });
    expect(await counter()).toBe(2);
    await world.data("delete", `${QUOTA}2`);
    expect(await counter()).toBe(3);
    world.time.advance(3_600_000);
    expect(await counter()).toBe(2);
  });

  it("for a role refuses only its logins, and does not use up their secret ID", async () => {
    const world = await tenantScene();
    await world.write("sys/auth/approle", { type: "approle" });
    for (const name of ["one", "two"]) {
      await world.write(`auth/approle/role/${name}`, { role_id: name, secret_id_num_uses: 2 });
      await world.write(`auth/approle/role/${name}/custom-secret-id`, { secret_id: name });
    }
    await world.write(QUOTA, { path: "auth/approle", role: "one", max_leases: 1 });
    const login = (name: string): Promise<string> =>
      world.other.code("update", "auth/approle/login", { body: { role_id: name, secret_id: name } });
    for (const name of ["one", "two", "two"]) expect(await login(name)).toBe("ok");
    await sweepTenants(world.node);
    expect(await login("one")).toMatch(FULL);
    expect(await login("one")).toMatch(FULL);
    expect(metricsText(await world.other.dependencies.allMetrics())).toContain('lease_count_violation{name="q"} 2');
    await world.write(QUOTA, { max_leases: 2 });
    expect(await login("one")).toBe("ok");
  });

  it("needs a positive limit and a path that exists", async () => {
    const world = await tenantScene();
    for (const body of [{}, { max_leases: -1 }, { max_leases: 1, path: "none" }, { max_leases: 1, role: "r" }]) {
      expect(await world.other.code("update", QUOTA, { body })).toMatch(/^invalid_request/);
    }
  });
});
