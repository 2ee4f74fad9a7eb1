import { addTenant, type MemoryCluster, openCluster, tenantLease } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

let world: MemoryCluster;
let token: string;

beforeEach(async () => {
  world = await openCluster();
  token = await addTenant(world, "a/");
});

describe("the namespace of a request", () => {
  it("is that of a lease of the root only for a token of the root", async () => {
    await addTenant(world, "");
    const body = { lease_id: await tenantLease(world, "") };
    const lookUp = (options: object) => world.code("update", "a/sys/leases/lookup", options);
    expect(await lookUp({ body })).toBe("ok");
    expect(await lookUp({ body, token })).toMatch(/^invalid_request: invalid lease/);
    expect(await lookUp({ body: {}, token })).toMatch(/^invalid/);
  });

  it("is that of the lease in its path", async () => {
    expect(await world.code("update", `sys/leases/renew/${await tenantLease(world, "a/")}`, { token })).toBe("ok");
  });

  it("serves only its leases while it is deleted", async () => {
    const lease_id = await tenantLease(world, "a/");
    await world.call("delete", "sys/namespaces/a");
    expect(await world.code("update", "a/sys/leases/lookup", { body: { lease_id } })).toBe("ok");
    expect(await world.code("read", "a/sys/policies/acl/admin")).toMatch(/namespace.not.found/);
    for (const each of [token, "unknown", null])
      expect(await world.code("read", "auth/token/lookup-self", { token: each })).toMatch(/^permission_denied/);
  });
});
