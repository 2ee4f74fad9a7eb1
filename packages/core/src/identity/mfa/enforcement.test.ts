/** Which logins an enforcement covers: after a merge of entities, and in the namespaces below its own. */
import { codeOf, fromBase32 } from "@strongroom/logical";
import { OFFBOARDED } from "@strongroom/logical/bridge";
import { present } from "@strongroom/runtime";
import type { MemoryCluster } from "@strongroom/system/testing";
import { addTenant, authOf, tenantScene } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const RULE = "identity/mfa/login-enforcement/all";

let world: MemoryCluster;
let methodId: string;

async function logIn(prefix: string, code?: string): Promise<ReturnType<typeof authOf>> {
  const headers = { "x-vault-mfa": code === undefined ? [] : [`${methodId}:${code}`] };
  const options = { token: null, body: { password: "pw" }, headers };
  return authOf(await world.other.call("update", `${prefix}auth/userpass/login/alice`, options));
}

async function constraints(prefix: string): Promise<readonly string[]> {
  return Object.keys((await logIn(prefix)).mfaRequirement?.constraints ?? {});
}

/** Gives the entity a secret, and returns the code that its app shows. */
async function enroll(prefix: string, entityId: string): Promise<string> {
  const body = { method_id: methodId, entity_id: entityId };
  const { url } = await world.write(`${prefix}identity/mfa/method/totp/admin-generate`, body);
  const secret = present(fromBase32(new URL(String(url)).searchParams.get("secret") ?? ""), "the URL has the secret");
  return codeOf({ secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 }, Math.floor(world.time.wallMs() / 30_000));
}

beforeEach(async () => {
  world = await tenantScene();
  await addTenant(world, "");
  methodId = String((await world.write("identity/mfa/method/totp", { issuer: "Test" }))["method_id"]);
});

it("takes no member of every object for a method", async () => {
  const body = { mfa_method_ids: "constructor", auth_method_types: "userpass" };
  expect(await world.code("update", RULE, { body })).toContain("doesn't exist");
});

it("exempts an entity until the list is cleared", async () => {
  const body = {
    mfa_method_ids: methodId,
    auth_method_types: "userpass",
    exempt_entity_ids: (await logIn("")).entityId,
  };
  await world.write(RULE, body);
  await world.write(RULE, { mfa_method_ids: methodId });
  expect(await constraints("")).toEqual([]);
  await world.write(RULE, { exempt_entity_ids: "" });
  expect(await constraints("")).toEqual(["all"]);
});

describe("a deletion", () => {
  const remove = (path: string) => world.code("delete", path);
  const group = async (name: string, more: object, prefix = "") =>
    String((await world.write(`${prefix}identity/group`, { name, ...more }))["id"]);

  it("lifts no second factor: it is refused until no enforcement names the group, entity or auth method", async () => {
    const { entityId } = await logIn("");
    const inner = await group("inner", { member_entity_ids: entityId });
    const outer = await group("outer", { member_group_ids: inner });
    await world.write(RULE, {
      mfa_method_ids: methodId,
      identity_group_ids: outer,
      identity_entity_ids: entityId,
      auth_method_accessors: await world.accessor("userpass"),
    });
    const fields = {
      "identity/group/name/inner": "member_group_ids",
      [`identity/group/id/${outer}`]: "identity_group_ids",
      [`identity/entity/id/${entityId}`]: "identity_entity_ids",
      "sys/auth/userpass": "auth_method_accessors",
    };
    for (const [path, field] of Object.entries(fields))
      expect(await remove(path)).toMatch(new RegExp(`"all".*${field}`));
    await expect(world.write("identity/entity/batch-delete", { entity_ids: entityId })).rejects.toThrow(
      "second factor",
    );
    expect(await constraints("")).toEqual(["all"]);
    // Terraform destroys an enforcement before all that it refers to.
    for (const path of [RULE, ...Object.keys(fields)]) expect(await remove(path)).toBe("ok");
  });

  it("is also refused for the enforcement of a parent namespace", async () => {
    await addTenant(world, "a/");
    await world.write(RULE, { mfa_method_ids: methodId, identity_group_ids: await group("ops", {}, "a/") });
    expect(await remove("a/identity/group/name/ops")).toContain('"../all"');
  });

  it("of an offboarded entity succeeds, and the enforcement can still be changed", async () => {
    const { entityId } = await logIn("");
    await world.write(RULE, { mfa_method_ids: methodId, identity_entity_ids: entityId });
    await world.write(`identity/entity/id/${entityId}`, {
      disabled: true,
      metadata: { [OFFBOARDED]: "2026-01-01T00:00:00Z" },
    });
    expect(await remove(`identity/entity/id/${entityId}`)).toBe("ok");
    await expect(logIn("")).rejects.toThrow("offboarded");
    await world.write(RULE, { auth_method_types: "userpass" });
    expect(await world.read(RULE)).toMatchObject({ identity_entity_ids: [entityId], auth_method_types: ["userpass"] });
  });
});

describe("a merge", () => {
  let from: string;
  let to: string;
  const merge = (more: object = {}) =>
    world.write("identity/entity/merge", { from_entity_ids: from, to_entity_id: to, ...more });

  beforeEach(async () => {
    from = (await logIn("")).entityId;
    to = String((await world.write("identity/entity"))["id"]);
    await world.write(RULE, { mfa_method_ids: methodId, identity_entity_ids: from });
  });

  it("carries the enforcement and the secret along, through any number of merges", async () => {
    const code = await enroll("", from);
    await merge();
    [from, to] = [to, String((await world.write("identity/entity"))["id"])];
    await merge();
    await world.write(RULE, { mfa_method_ids: methodId });
    expect(await constraints("")).toEqual(["all"]);
    expect((await logIn("", code)).entityId).toBe(to);
  });

  it("replaces a secret only with force", async () => {
    const [code, replaced] = [await enroll("", from), await enroll("", to)];
    await expect(merge()).rejects.toThrow("conflicting MFA config ID");
    await merge({ force: true });
    await expect(logIn("", replaced)).rejects.toThrow("permission denied");
    expect((await logIn("", code)).entityId).toBe(to);
  });

  it("is refused while it would enable a disabled entity", async () => {
    await world.write(`identity/entity/id/${from}`, { disabled: true });
    await expect(merge({ force: true })).rejects.toThrow("is disabled");
    await world.write(`identity/entity/id/${to}`, { disabled: true });
    await merge();
    await expect(logIn("")).rejects.toThrow("permission denied");
  });

  it("is refused while it would lift a deny", async () => {
    await world.write("sys/policies/acl/no-hr", { policy: 'path "secret/hr" { capabilities = ["deny"] }' });
    await world.write(`identity/entity/id/${from}`, { policies: "admin,no-hr" });
    await expect(merge()).rejects.toThrow('lift a deny in the policy "no-hr"');
    await world.write(`identity/entity/id/${to}`, { policies: "no-hr" });
    await merge();
    expect(await world.read(`identity/entity/id/${to}`)).toMatchObject({ merged_entity_ids: [from] });
  });
});

describe("the enforcement of a parent namespace", () => {
  beforeEach(async () => {
    await addTenant(world, "a/");
    await addTenant(world, "a/team/");
  });

  it("covers its descendants unless inheritable is false, which a write keeps, and they enroll with its method", async () => {
    const { entityId } = await logIn("a/team/");
    await world.write(RULE, { mfa_method_ids: methodId, auth_method_types: "userpass" });
    expect(await constraints("a/")).toEqual(["../all"]);
    await world.write(RULE, { inheritable: false });
    await world.write(RULE, { auth_method_types: "userpass" });
    expect(await world.read(RULE)).toMatchObject({ inheritable: false });
    expect([await constraints(""), await constraints("a/")]).toEqual([["all"], []]);
    await expect(enroll("a/team/", entityId)).rejects.toThrow("does not exist");
    await world.write(RULE, { inheritable: true });
    await world.write(RULE, { auth_method_types: "userpass,approle" });
    expect(await world.read(RULE)).toMatchObject({ inheritable: true });
    expect([await constraints("a/"), await constraints("a/team/")]).toEqual([["../all"], ["../../all"]]);
    const code = await enroll("a/team/", entityId);
    await expect(logIn("a/", code)).rejects.toThrow("permission denied");
    expect((await logIn("a/team/", code)).entityId).toBe(entityId);
  });

  it("is not hidden by a child's enforcement of the same name, and the child cannot read its method", async () => {
    await world.write(RULE, { mfa_method_ids: methodId, auth_method_types: "userpass", inheritable: true });
    const own = await world.write("a/identity/mfa/method/totp", { issuer: "Child" });
    await world.write(`a/${RULE}`, { mfa_method_ids: own["method_id"], auth_method_types: "userpass" });
    expect(await constraints("a/")).toEqual(["all", "../all"]);
    expect(await world.read(`a/identity/mfa/method/totp/${methodId}`)).toBeUndefined();
    await expect(world.write(`a/identity/mfa/method/totp/${methodId}`, { issuer: "Child" })).rejects.toThrow(
      "does not exist",
    );
  });

  it("can name the auth methods and entities of descendants, and not those of other namespaces", async () => {
    const { accessor } = await world.read("a/team/sys/auth/userpass");
    const [inside, outside] = [await logIn("a/team/"), await logIn("")];
    const { method_id } = await world.write("a/identity/mfa/method/totp", { issuer: "Child" });
    const rule = { mfa_method_ids: method_id, auth_method_accessors: accessor, inheritable: true };
    await expect(world.write(`a/${RULE}`, { ...rule, inheritable: false })).rejects.toThrow(
      "accessors provided is invalid",
    );
    await expect(world.write(`a/${RULE}`, { ...rule, identity_entity_ids: outside.entityId })).rejects.toThrow(
      "ids provided is invalid",
    );
    await world.write(`a/${RULE}`, { ...rule, identity_entity_ids: inside.entityId });
    expect([await constraints("a/"), await constraints("a/team/")]).toEqual([[], ["../all"]]);
  });
});
