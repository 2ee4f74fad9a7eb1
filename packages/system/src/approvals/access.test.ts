import { present } from "@strongroom/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf } from "../testing/test-node.ts";

const GROUP = "identity/group/name/prod";

let world: MemoryCluster;
let membership: string;
beforeEach(async () => {
  world = await approvalScene();
  await world.policy(
    "prod",
    ["secret/*", "db/creds/app"].map((path) => `path "${path}" { capabilities = ["read"] }`).join("\n"),
  );
  const { id: approvers } = await world.read("identity/group/name/security");
  const { id } = await world.write(GROUP, {
    policies: ["prod"],
    approver_group_ids: [approvers],
    max_access_ttl: "2h",
  });
  membership = `identity/membership/${String(id)}/${world.id("ann")}`;
});
afterEach(() => world.close());

const read = () => world.callAs("ann", "read", "secret/data/db");
const ask = async (body: object = {}) =>
  bodyOf(
    await world.callAs("ann", "update", "sys/approvals/access", {
      body: { group: "prod", ttl: "1h", reason: "incident", ...body },
    }),
  ) as { id: string };
const approve = ({ id }: { id: string }) => sendAccessor(world, "bob", "control-group/authorize", id);
const eventually = (look: () => unknown) => expect.poll(() => world.pass(1).then(look));

async function lease(role = "app") {
  const result = await world.callAs("ann", "read", `db/creds/${role}`);
  return present(result.kind === "data" ? result.lease : undefined, "the role has a lease");
}

describe("a request for access", () => {
  it("grants a membership from its approval to its end, without any job", async () => {
    const request = await ask();
    expect(request).toMatchObject({
      state: "pending",
      group: { name: "prod" },
      needs: '1 approval from the group "Security"',
    });
    await expect(read()).rejects.toThrow("permission denied");
    world.time.advance(600_000);
    expect(await approve(request)).toMatchObject({ state: "done" });
    world.time.advance(3_599_000);
    await Promise.all([read(), read()]);
    expect(bodyOf(await world.callAs("ann", "read", "sys/approvals/access"))).toMatchObject({
      groups: [{ name: "prod", membership_ttl: 1 }],
    });
    world.time.advance(1000);
    for (const _node of world.nodes) await expect(read()).rejects.toThrow("permission denied");
    await expect(approve(request)).rejects.toThrow("already taken effect: to end the membership");
    await eventually(() => identityRows(world, "member-end/")).toEqual([]);
    expect(await world.read(`identity/entity/id/${world.id("ann")}`)).toMatchObject({ group_ids: [] });
  });

  it("keeps to the settings of the group, also to those of the moment of its approval", async () => {
    await expect(ask({ ttl: "3h" })).rejects.toThrow("at most 2h");
    await expect(ask({ reason: " " })).rejects.toThrow("a reason");
    for (const group of ["security", "missing"]) await expect(ask({ group })).rejects.toThrow("takes requests");
    const [long, single, request] = [await ask(), await ask({ ttl: "1m" }), await ask()];
    await world.write(GROUP, { max_access_ttl: "10m" });
    await expect(approve(long)).rejects.toThrow(/has ended.*at most 10m/);
    await world.write(GROUP, { required_approvals: 2 });
    await expect(approve(single)).rejects.toThrow(/has ended.*changed its approvers/);
    await world.write(GROUP, { approver_group_ids: [] });
    await expect(approve(request)).rejects.toThrow("changed its approvers");
    await expect(read()).rejects.toThrow("permission denied");
  });

  it("cannot be given to approvers that do not exist", async () => {
    await expect(world.write(GROUP, { approver_group_ids: ["none"] })).rejects.toThrow('approver group ID "none"');
  });
});

describe("a membership with an end", () => {
  beforeEach(() => world.write(membership, { ttl: "1h" }));

  it("ends the watches that depended on it", async () => {
    await world.write(membership, { ttl: "3s" });
    const client = await world.stream("sys/watch/secret/db", { token: world.tokenOf("ann") });
    await expect(world.time.advanceUntil(client.take(1))).rejects.toThrow("permission denied");
  });

  it("ends the leases that depended on it, also renewed ones, and no others", async () => {
    await world.write("db/roles/other", { ttl: "8h" });
    await world.policy("own", 'path "db/creds/other" { capabilities = ["read"] }');
    expect((await lease("other")).ttlSeconds).toBe(28_800);
    const kept = [...world.outside.live];
    const { leaseId, ttlSeconds } = await lease();
    expect(ttlSeconds).toBe(3600);
    await world.callAs("ann", "update", "sys/leases/renew", { body: { lease_id: leaseId } });
    await world.pass(3590);
    expect(world.outside.live.size).toBe(2);
    await world.pass(10);
    await eventually(() => identityRows(world, "member-")).toEqual([]);
    await expect(world.write("sys/leases/renew", { lease_id: leaseId })).rejects.toThrow();
    await eventually(() => [...world.outside.live]).toEqual(kept);
  });

  it.each([() => membership, () => GROUP])("ends its leases when an operator ends it early", async (path) => {
    await lease();
    await world.node.call("delete", path());
    await expect(read()).rejects.toThrow("permission denied");
    await eventually(() => world.outside.live.size).toBe(0);
  });

  it("ends the tokens whose creation depended on it, and no others", async () => {
    await world.write("auth/token/roles/job", { allowed_policies: ["prod"], orphan: true });
    await world.policy("own", 'path "auth/token/create" { capabilities = ["update"] }');
    const create = async (path: string, body: object = {}) =>
      authOf(await world.callAs("ann", "update", `auth/token/${path}`, { body: { ttl: "8h", ...body } })).token;
    const lookUp = (token: string) => world.write("auth/token/lookup", { token }).catch(() => "ended");
    const kept = await create("create");
    await world.policy(
      "prod",
      'path "auth/token/create" { capabilities = ["sudo"] } path "auth/token/create/job" { capabilities = ["update"] }',
    );
    const bound = [await create("create/job"), await create("create", { policies: ["prod"], no_parent: true })];
    for (const token of bound) await world.write("auth/token/renew", { token, increment: "8h" });
    for (const token of [...bound, await create("create/job", { type: "batch" })])
      expect(await lookUp(token)).toMatchObject({ ttl: 3600 });
    await world.node.call("delete", membership);
    await eventually(() => Promise.all(bound.map(lookUp))).toEqual(["ended", "ended"]);
    expect(await lookUp(kept)).toMatchObject({ creation_ttl: 28_800 });
  });

  it("is apart from member_entity_ids, and lasts once that list names its entity", async () => {
    await lease();
    await world.write(GROUP, { member_entity_ids: [world.id("eve")] });
    const ends = { [world.id("ann")]: expect.any(String) };
    expect(await world.read(GROUP)).toMatchObject({ member_entity_ids: [world.id("eve")], temporary_members: ends });
    await world.write(GROUP, { member_entity_ids: [world.id("ann")] });
    await eventually(() => identityRows(world, "member-")).toEqual([]);
    expect(world.outside.live.size).toBe(1);
    await world.pass(7200);
    await read();
    await expect(ask()).rejects.toThrow("already a member");
  });

  it("is changed only by a token that may change the group", async () => {
    await world.policy("own", 'path "identity/*" { capabilities = ["update", "delete"] }');
    await world.callAs("eve", "update", membership, { body: { ttl: "2h" } });
    await world.policy("more", 'path "identity/group/*" { capabilities = ["deny"] }');
    await expect(world.callAs("eve", "update", membership, { body: { ttl: "2h" } })).rejects.toThrow("needs update on");
    await expect(world.callAs("eve", "delete", membership)).rejects.toThrow("needs update on");
  });

  it("keeps its end in a merge", async () => {
    const { id } = await world.write("identity/entity", { name: "other" });
    await world.write("identity/entity/merge", { to_entity_id: id, from_entity_ids: [world.id("ann")] });
    await read();
    world.time.advance(3_600_000);
    await expect(read()).rejects.toThrow("permission denied");
  });
});
