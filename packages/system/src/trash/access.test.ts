/** Tests policies, groups, entities and users in the trash: access returns, and what has ended stays ended. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { identityRows } from "../testing/scenes/approvals.ts";
import { tokenWorks } from "../testing/scenes/tokens.ts";
import { settle, trashScene, WEEK_SECONDS } from "../testing/scenes/trash.ts";

const DEVS = "identity/group/name/Devs";

let world: MemoryCluster;
beforeEach(async () => {
  world = await trashScene();
});
afterEach(() => world.close());

const remove = (path: string) => world.call("delete", path);
const restore = (path: string) => world.write(`sys/trash/restore/${path}`);
const refusal = (path: string) => world.code("update", `sys/trash/restore/${path}`);
const reads = async (token: string) => (await world.code("read", "secret/data/db", { token })) === "ok";

describe("a policy", () => {
  it("returns with its history and its shares", async () => {
    const token = await world.token("ci", { other: "read" });
    await world.policy("ci", { another: "read" });
    await world.write("sys/shares/secret/viewer:policy:ci");
    const before = await world.read("sys/policies/acl/ci?history=true");
    await remove("sys/policy/ci");
    expect(await reads(token)).toBe(false);
    await restore("sys/policies/acl/CI");
    expect([await reads(token), await world.read("sys/policies/acl/ci?history=true")]).toEqual([true, before]);
    expect((await world.read("sys/policies/acl/ci?version=1"))["policy"]).toContain('"other"');
  });
});

describe("a group", () => {
  it("returns under its ID with its members, parents and shares, and says who gains", async () => {
    const ann = await world.person("ann");
    const { id } = await world.write<{ id: string }>(DEVS, { member_entity_ids: [ann.id], policies: ["dev"] });
    await world.write("identity/group/name/all", { member_group_ids: [id] });
    await world.write("sys/shares/secret/viewer:group:Devs");
    const before = await world.read(DEVS);
    await remove(`identity/group/id/${id}`);
    await settle(world, 86_400);
    expect([await reads(ann.token), (await world.read(`identity/entity/id/${ann.id}`))["group_ids"]]).toEqual([
      false,
      [],
    ]);
    const gains = ["policy dev", "viewer of secret/", "group all"].map((what) => ({ who: "ann", what }));
    expect(await restore(DEVS)).toMatchObject({ gains });
    expect([await reads(ann.token), await world.read(DEVS)]).toEqual([true, before]);
  });

  it.each([false, true])("returns a timed membership, but nothing that ended with it (swept: %s)", async (isSwept) => {
    await world.fill({ "sys/mounts/db": { type: "lease-test" }, "db/roles/app": { ttl: "8h" } });
    await world.policy("dev", { "secret/*": "read", "db/creds/*": "read" });
    const ann = await world.person("ann");
    const { id } = await world.write<{ id: string }>(DEVS, { policies: ["dev"] });
    await world.write(`identity/membership/${id}/${ann.id}`, { ttl: "8h" });
    await world.read("db/creds/app", { token: ann.token });
    await remove(DEVS);
    if (isSwept) await settle(world);
    await restore(DEVS);
    await settle(world);
    expect([await reads(ann.token), world.outside.live.size]).toEqual([true, 0]);
  });

  it("leaves its members when it is purged", async () => {
    const ann = await world.person("ann");
    const { id } = await world.write<{ id: string }>(DEVS, { member_entity_ids: [ann.id] });
    await remove(DEVS);
    await settle(world, WEEK_SECONDS);
    expect((await identityRows(world, "")).filter((path) => path.includes(String(id)))).toEqual([]);
  });
});

describe("an entity", () => {
  it("returns with its alias, groups and shares, and without its tokens", async () => {
    const ann = await world.person("ann");
    await world.write(DEVS, { member_entity_ids: [ann.id] });
    await world.write("sys/shares/secret/viewer:ann");
    const before = await world.read("identity/entity/name/ann");
    await world.write("identity/entity/batch-delete", { entity_ids: [ann.id] });
    await restore("identity/entity/name/ann");
    expect(await world.read("identity/entity/name/ann")).toEqual(before);
    expect([await tokenWorks(world, ann.token), await reads((await world.logInAs("ann")).token)]).toEqual([
      false,
      true,
    ]);
  });

  it("does not take its alias from the entity that a later login has made", async () => {
    await world.person("ann");
    await remove("identity/entity/name/ann");
    await world.logInAs("ann");
    expect(await refusal("identity/entity/name/ann")).toMatch(/its alias ann, which the entity entity_\w+ has now/);
  });
});

describe("a user", () => {
  it("returns with its password, and without its tokens", async () => {
    const ann = await world.person("ann", ["dev"]);
    await remove("auth/userpass/users/Ann");
    const gains = [{ who: "logins of auth/userpass/users/ann", what: "policy dev" }];
    expect(await restore("auth/userpass/users/ann")).toMatchObject({ gains });
    const again = await world.logInAs("ann");
    expect([await tokenWorks(world, ann.token), await tokenWorks(world, again.token)]).toEqual([false, true]);
  });
});
