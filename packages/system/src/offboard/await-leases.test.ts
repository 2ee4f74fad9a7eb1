import { describe, expect, it } from "vitest";
import { authOf, bodyOf, leaseEngine, OutsideWorld, storedWithout, TestNode } from "../testing/index.ts";

async function world() {
  const outside = new OutsideWorld();
  const node = new TestNode([leaseEngine(outside)]);
  await node.initialize();
  const write = (path: string, body: object = {}, token = node.rootToken) => node.call("update", path, { body, token });
  await write("sys/mounts/db", { type: "lease-test" });
  for (const role of ["app", "other"]) await write(`db/roles/${role}`);
  const policy = 'path "db/*" { capabilities = ["read"] } path "auth/token/*" { capabilities = ["update"] }';
  await write("sys/policies/acl/db", { policy });
  const client = async (role: string, settings: object = {}, creator?: string) => {
    const auth = authOf(await write("auth/token/create-orphan", { policies: ["db"], ...settings }, creator));
    await node.call("read", `db/creds/${role}`, { token: auth.token });
    return auth;
  };
  const offboard = async (name: string) => bodyOf(await write(`sys/offboard/${name}`));
  return { node, outside, write, client, offboard };
}

describe("the leases of an offboarded client", () => {
  it("are listed in the plan and revoked before the response, also those of its batch tokens", async () => {
    const { node, outside, client, offboard } = await world();
    const { accessor, token } = await client("app");
    await client("app", { type: "batch" }, token);
    await client("app", { type: "batch" });
    const leases = (state: string) => ({ leases: [{ state }, { state }] });
    expect(bodyOf(await node.call("read", `sys/offboard/${accessor}`))).toMatchObject(leases("live"));
    expect(await offboard(accessor)).toMatchObject({ clean: true, ...leases("revoked") });
    expect(outside.live.size).toBe(1);
    await node.core.close();
  });

  it("keep its access from ending until they are revoked, even when its token is gone", async () => {
    const { node, outside, write, client, offboard } = await world();
    const [own, other] = [await client("app"), await client("other")];
    outside.failing = true;
    await write("auth/token/revoke-accessor", { accessor: other.accessor });
    const unclean = {
      clean: false,
      problems: [expect.stringMatching(/^the lease db\/creds\/app\/\w+ is not revoked yet: /)],
    };
    expect(await offboard(own.accessor)).toMatchObject(unclean);
    await node.core.background.run("token-sweep");
    expect(await offboard(own.accessor)).toMatchObject(unclean);
    outside.failing = false;
    await write("sys/leases/revoke-prefix/db/creds/app");
    expect(await offboard(own.accessor)).toMatchObject({ clean: true });
    await node.core.close();
  });

  it("are listed for review if their row names no owner, and their token is gone", async () => {
    const { node, outside, client, offboard } = await world();
    const { accessor } = await storedWithout(["creator"], () => client("app"));
    outside.failing = true;
    expect(await offboard(accessor)).toMatchObject({ clean: false });
    await node.core.background.run("token-sweep");
    expect(await offboard(accessor)).toMatchObject({
      review: expect.arrayContaining([expect.objectContaining({ kind: "lease" })]),
    });
    await node.core.close();
  });

  it("pass on the warnings of their revocation", async () => {
    const { node, outside, write, client } = await world();
    outside.warning = "the sessions could not be seen";
    const { accessor } = await client("app");
    expect(JSON.stringify(await write(`sys/offboard/${accessor}`))).toContain(outside.warning);
    await node.core.close();
  });
});
