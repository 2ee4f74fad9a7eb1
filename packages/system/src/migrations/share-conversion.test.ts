/** Single shares in the form of release 0.5.0. `test/quick/sharing/conversion.test.ts` has those that it has really written. */
import { jwtFactory } from "@strongroom/auth";
import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { forgetMigrations } from "../testing/unmigrated.ts";

const NAME = "share/ann";
const GROUP = `identity/group/name/${NAME}`;
const RULE = 'path "kv/a/*" { capabilities = ["read", "list"] }';
const NARROWER = { policy: 'path "kv/a/x" { capabilities = ["list"] }' };
let world: MemoryCluster;

function former(header: object = {}): { policy: string } {
  const text = `# Share: ${JSON.stringify({ folder: "kv/a/", role: "viewer", to: { kind: "person", name: "ann" }, ...header })}\n${RULE}\n`;
  const words = Buffer.from(JSON.stringify(text.match(/\S+/g)));
  const sum = words.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0;
  return { policy: `${text}# Checksum: ${sum.toString(16).padStart(8, "0")}` };
}
const POLICY = `sys/policies/acl/${NAME}`;

beforeEach(async () => {
  world = await openCluster({ backends: [jwtFactory] });
  const { id } = await world.person("ann");
  await world.fill({
    "sys/mounts/kv": { type: "kv" },
    "sys/policies/acl/narrower": NARROWER,
    [POLICY]: former(),
    [GROUP]: { policies: [NAME], member_entity_ids: [id] },
  });
});

async function upgrade(prefix = "") {
  await forgetMigrations(world.leader);
  await world.runTasks("migrations");
  const left = await world.data<{ key_info: object } | undefined>("list", `${prefix}sys/former-shares/`);
  return { shares: (await world.data("list", `${prefix}sys/shares/`))["keys"], left: left?.key_info };
}

describe("a former share", () => {
  it.each<[string, Record<string, object>]>([
    ["holds its policy directly", { "identity/entity/name/bob": { policies: [NAME] } }],
    ['could then read "kv/a/x"$', { "auth/userpass/users/ann": { token_policies: "narrower" } }],
    ["cannot be shared", { [POLICY]: former({ folder: "kv/+/" }) }],
    ["cannot be shared", { [POLICY]: former({ folder: "gone/" }) }],
    ["cannot have an end", { [POLICY]: { ...former({ role: "approver" }), ttl: 60 } }],
    ["edited by hand", { [POLICY]: { policy: former().policy.replace(/# Checksum.*/, "") } }],
    ["edited by hand", { [POLICY]: { policy: former().policy.replace("list", "update") } }],
  ])("stays a policy: %s", async (reason, writes) => {
    await world.fill(writes);
    expect(await upgrade()).toEqual({ shares: [], left: { [NAME]: { reason: expect.stringMatching(reason) } } });
    await world.policy(NAME, RULE);
    expect((await upgrade()).left).toBeUndefined();
  });

  it.each([{ role: "owner" }, { folder: 1 }])("is an ordinary policy with the header %j", async (header) => {
    await world.write(POLICY, former(header));
    expect(await upgrade()).toEqual({ shares: [], left: undefined });
  });

  it.each<[Record<string, object>, string[] | undefined]>([
    [{ "auth/token/roles/r": { allowed_policies: NAME } }, undefined],
    [{ [GROUP]: { policies: [NAME, "other"] } }, ["other"]],
  ])("is converted beside %j, and leaves a group with the policies %j", async (writes, policies) => {
    await world.fill(writes);
    expect(await upgrade()).toEqual({ shares: ["kv/a/viewer:entity:ann"], left: undefined });
    expect([await world.read(POLICY), (await world.read(GROUP))?.["policies"]]).toEqual([undefined, policies]);
  });

  it("keeps the name of a deleted approver", async () => {
    await world.write(POLICY, former({ role: "approver" }));
    await world.call("delete", "identity/entity/name/ann");
    await upgrade();
    expect(await world.data("list", "sys/shares/kv/a/b/")).toMatchObject({
      enclosing: [{ holder: { name: "ann" }, expiration: "" }],
    });
  });

  it("gives nothing to a group that has lost its policy", async () => {
    await world.write(GROUP, { policies: [] });
    expect(await upgrade()).toEqual({ shares: [], left: undefined });
  });

  it("is left alone if its policy is rewritten during the conversion", async () => {
    await forgetMigrations(world.leader);
    world.beforeNextCommit(() => world.policy(NAME, RULE));
    await world.runTasks("migrations");
    expect(await upgrade()).toEqual({ shares: [], left: undefined });
    expect(await world.read(POLICY)).toMatchObject({ policy: RULE });
  });

  it("stays if its holder would gain, because another share ends during the conversion", async () => {
    const other = "sys/shares/kv/a/viewer:policy:narrower";
    await forgetMigrations(world.leader);
    await world.fill({ "identity/entity/name/ann": { policies: ["narrower"] }, [other]: {} });
    world.beforeNextCommit(() => world.call("delete", other));
    await world.runTasks("migrations");
    expect(await upgrade()).toEqual({
      shares: [],
      left: { [NAME]: { reason: expect.stringContaining("could then") } },
    });
  });

  it("waits while its namespace is locked", async () => {
    const application = former({ to: { kind: "application", name: "web" } });
    await world.fill({ "sys/namespaces/a": {}, "a/sys/mounts/kv": { type: "kv" }, [`a/${POLICY}`]: application });
    const key = await world.write("sys/namespaces/api-lock/lock/a");
    await upgrade();
    await world.write("sys/namespaces/api-lock/unlock/a", key);
    expect(await world.read(`a/${POLICY}`)).toMatchObject(application);
    expect((await upgrade("a/")).shares).toEqual([`kv/a/viewer:policy:${NAME}`]);
    expect((await world.read(`a/${POLICY}`))["policy"]).not.toContain("path");
  });

  it.each([true, false])("stays if its holder could gain after a login with a shared role: %s", async (hasAlias) => {
    await world.write("sys/auth/jwt", { type: "jwt" });
    await world.write("auth/jwt/role/any", {
      role_type: "jwt",
      user_claim: "sub",
      bound_audiences: "a",
      token_policies: "narrower",
    });
    const alias = { name: "ann", canonical_id: world.id("ann"), mount_accessor: await world.accessor("jwt") };
    if (hasAlias) await world.write("identity/entity-alias", alias);
    expect(JSON.stringify(await upgrade())).toContain(
      hasAlias ? "after a login with auth/jwt/role/any" : "viewer:entity:ann",
    );
  });
});
