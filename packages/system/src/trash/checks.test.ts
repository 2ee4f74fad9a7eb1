/** The checks that a restore shares with a creation, and the ways in which a deletion reaches the trash. */
import { beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { emptyTrash, settle, trashOf, trashScene } from "../testing/scenes/trash.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await trashScene();
});

const remove = (path: string) => world.data("delete", path);
const restore = (path: string, token?: string) =>
  world.code("update", `sys/trash/restore/${path}`, token ? { token } : {});

describe("a deletion", () => {
  it("that has waited for approval goes to the trash, under the name of its requester", async () => {
    const gate = 'control_group = { factor "f" { identity { group_names = ["leads"] approvals = 1 } } }';
    await world.policy("gated", `path "secret/metadata/*" { capabilities = ["delete"] ${gate} }`);
    await world.policy("approve", { "sys/control-group/authorize": "update" });
    const [ann, bob] = [await world.person("ann", ["gated"]), await world.person("bob", ["approve"])];
    await world.write("identity/group/name/leads", { member_entity_ids: [bob.id] });
    const held = await world.call("delete", "secret/metadata/db", { token: ann.token, wrapTtlSeconds: 600 });
    const body = { accessor: held.kind === "data" && held.wrap?.accessor };
    expect(await trashOf(world)).toEqual([]);
    await world.write("sys/control-group/authorize", body, { token: bob.token });
    await world.write("sys/approvals/run", body, { token: ann.token });
    expect(await trashOf(world)).toMatchObject([{ path: "secret/metadata/db", deleted_by: "ann" }]);
    await restore("secret/metadata/db");
    expect(await world.get("db")).toEqual({ password: "two" });
  });

  it("of several entities makes an entry for each", async () => {
    const people = [await world.person("ann"), await world.person("bob")];
    await world.write("identity/entity/batch-delete", { entity_ids: people.map(({ id }) => id) });
    expect([await restore("identity/entity/name/ann"), await restore("identity/entity/name/bob")]).toEqual([
      "ok",
      "ok",
    ]);
  });
});

describe("a rollback of a deleted policy", () => {
  const rollBack = async () => {
    const { policy } = await world.read("sys/policies/acl/ci?version=1");
    return world.call("update", "sys/policies/acl/ci", { body: { policy, restored_from: 1, cas: -1 } });
  };
  let token: string;
  beforeEach(async () => {
    token = await world.token("ci", { "sys/mounts": "read" });
    await world.write("sys/shares/secret/viewer:policy:ci");
    await remove("sys/policies/acl/ci");
    await settle(world, 3600);
  });

  it("takes it from the trash, with its shares", async () => {
    await rollBack();
    expect([await world.code("read", "secret/data/db", { token }), await trashOf(world)]).toEqual(["ok", []]);
  });

  it("says that the shares stay ended after a purge", async () => {
    await emptyTrash(world.leader);
    expect(await rollBack()).toMatchObject({ warnings: [expect.stringContaining("stay ended")] });
    expect(await world.code("read", "secret/data/db", { token })).toContain("permission_denied");
  });
});

describe("a restore", () => {
  it.each([
    ["auth/token/roles/ci", "allowed_policies"],
    ["auth/userpass/users/ci", "token_policies"],
  ])("of %s needs the right to give any %s", async (path, field) => {
    await world.person("ann");
    await world.write(path, { [field]: "admin", ...(path.includes("users") && { password: "pw" }) });
    await remove(path);
    const limit = `allowed_parameters = { "${field}" = ["app"], "*" = [] }`;
    const limited = await world.token("limited", `path "${path}" { capabilities = ["create", "update"] ${limit} }`);
    expect(await restore(path, limited)).toContain("that this token may create");
    expect(await world.write(`sys/trash/restore/${path}`)).toMatchObject({
      gains: expect.arrayContaining([expect.objectContaining({ what: "policy admin" })]),
    });
  });

  it("of an alias needs the right to change its entity, and admits no leaver", async () => {
    const { id: canonical_id } = await world.write("identity/entity", { name: "admin" });
    await world.write("sys/auth/approle", { type: "approle" });
    const alias = { name: "eve", mount_accessor: await world.accessor("approle"), canonical_id };
    const path = `identity/entity-alias/id/${(await world.write<{ id: string }>("identity/entity-alias", alias)).id}`;
    await remove(path);
    expect(await restore(path, await world.token("binder", { "identity/entity-alias": "update" }))).toContain(
      "binding an alias",
    );
    const { id } = await world.write("identity/entity", { name: "eve" });
    await world.write("identity/entity-alias", { ...alias, canonical_id: id });
    await world.write("sys/offboard/eve");
    await remove("identity/entity/name/eve");
    expect(await restore(path)).toContain("offboarded");
  });

  it("of a group's alias needs the right to change its group", async () => {
    await world.write("sys/auth/userpass", { type: "userpass" });
    const { id } = await world.write<{ id: string }>("identity/group-alias", {
      name: "devs",
      mount_accessor: await world.accessor("userpass"),
    });
    await remove(`identity/group-alias/id/${id}`);
    const binder = await world.token("binder", { "identity/group-alias": "update" });
    expect(await restore(`identity/group-alias/id/${id}`, binder)).toContain("binding an alias");
  });

  it("names what must return first", async () => {
    const { method_id: id } = await world.write<{ method_id: string }>("identity/mfa/method/totp", { issuer: "shop" });
    await world.fill({
      "identity/oidc/key/k": { algorithm: "ES256" },
      "identity/oidc/role/r": { key: "k" },
      "identity/mfa/login-enforcement/e": { mfa_method_ids: [id], auth_method_types: ["userpass"] },
    });
    for (const [user, used, named] of [
      ["identity/oidc/role/r", "identity/oidc/key/k", "identity/oidc/key/k"],
      ["identity/mfa/login-enforcement/e", `identity/mfa/method/totp/${id}`, `method ${id}`],
    ] as const) {
      for (const path of [user, used]) await remove(path);
      expect([await restore(user), await restore(used), await restore(user)]).toEqual([
        expect.stringContaining(named),
        "ok",
        "ok",
      ]);
    }
  });

  it("of a quota leaves its path to a newer one, and counts the leases again", async () => {
    const [old, newer] = ["sys/quotas/lease-count/old", "sys/quotas/lease-count/newer"];
    await world.write(old, { max_leases: 10 });
    await remove(old);
    await world.write(newer, { max_leases: 20 });
    expect(await restore(old)).toContain('exists under the name "newer"');
    await remove(newer);
    await world.createToken({ ttl: "1h" });
    await restore(old);
    await settle(world);
    expect(await world.read(old)).toMatchObject({ counter: 1, max_leases: 10 });
  });
});

describe("an AppRole role", () => {
  const ROLE = "auth/approle/role/ci";
  const logIn = (body: object) => world.code("update", "auth/approle/login", { token: null, body });
  beforeEach(() =>
    world.fill({ "sys/auth/approle": { type: "approle" }, [ROLE]: {}, [`${ROLE}/role-id`]: { role_id: "id" } }),
  );

  it("returns with its secret IDs after a tidy, but without a destroyed one", async () => {
    const [kept, destroyed] = [await world.write(`${ROLE}/secret-id`), await world.write(`${ROLE}/secret-id`)];
    await world.write(`${ROLE}/secret-id/destroy`, { secret_id: destroyed["secret_id"] });
    await remove("auth/approle/role/CI");
    await world.write("auth/approle/tidy/secret-id");
    await restore(ROLE);
    expect(await logIn({ role_id: "id", secret_id: kept["secret_id"] })).toBe("ok");
    expect(await logIn({ role_id: "id", secret_id: destroyed["secret_id"] })).toContain("invalid");
  });

  it("takes its role ID from no other role", async () => {
    await remove(ROLE);
    await world.fill({ "auth/approle/role/other": {}, "auth/approle/role/other/role-id": { role_id: "id" } });
    expect(await restore(ROLE)).toContain("which the role other has now");
  });
});

it("a user returns without the failed logins that had locked it out", async () => {
  await world.person("ann");
  for (let tries = 0; tries < 5; tries++)
    await world.code("update", "auth/userpass/login/ann", { token: null, body: { password: "wrong" } });
  await remove("auth/userpass/users/ann");
  await restore("auth/userpass/users/ann");
  expect((await world.logInAs("ann")).entityId).toBe(world.id("ann"));
});

describe("what follows a secret", () => {
  const EDITOR = { "secret/*": "create read update delete" };
  const LINK = {
    service: "aws",
    region: "eu-west-1",
    endpoint: "http://127.0.0.1:1",
    access_key: "id",
    secret_key: "s",
  };
  const MIRROR = { ...LINK, direction: "mirror", folder: "app", policies: "default" };

  it.each([
    ["secret/rotation/db", { period: "720h", key: "password", webhook_url: "http://127.0.0.1:1" }],
    ["secret/references/copy", { keys: { password: "secret/db#password" } }],
    ["secret/links/cloud", MIRROR],
  ])("needs sudo to return, as %s did to be created", async (path, body) => {
    await world.write(path, body);
    await remove(path);
    expect([await restore(path, await world.token("editor", EDITOR)), await restore(path)]).toEqual([
      expect.stringContaining("sudo"),
      "ok",
    ]);
  });

  it("catches up with its source as a reference, unless that would close a circle", async () => {
    await world.write("secret/references/copy", { keys: { password: "secret/db#password" } });
    await remove("secret/references/copy");
    await world.write("secret/references/db", { keys: { password: "secret/copy#password" } });
    expect(await restore("secret/references/copy")).toMatch(/circle|cycle|itself/);
    await remove("secret/references/db");
    await world.put("db", { password: "three" });
    await restore("secret/references/copy");
    await settle(world);
    expect(await world.get("copy")).toEqual({ password: "three" });
  });

  it("does not return as a rotation of a key that follows another secret", async () => {
    await world.put("copy", { password: "own" });
    await world.write("secret/rotation/copy", { period: "720h", key: "password" });
    await remove("secret/rotation/copy");
    await world.write("secret/references/copy", { keys: { password: "secret/db#password" } });
    expect(await restore("secret/rotation/copy")).toContain("follows another secret");
  });

  it("leaves a mirrored folder to its link", async () => {
    await world.write("secret/references/app/copy", { keys: { password: "secret/db#password" } });
    await remove("secret/metadata/app/copy");
    await world.write("secret/links/cloud", MIRROR);
    const restored = await world.call("update", "sys/trash/restore/secret/metadata/app/copy");
    expect(restored).toMatchObject({
      warnings: [expect.stringContaining("no longer follow"), expect.stringContaining("link cloud fills")],
    });
    expect([await world.get("app/copy"), await world.call("read", "secret/references/app/copy")]).toEqual([
      { password: "two" },
      { kind: "not-found" },
    ]);
  });
});
