/** A complete move into a cluster that holds only what `setup` made, which its administrator runs. */
import { createAdministrator } from "@strongroom/cli/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { blocksOf } from "../../services/docs/guide.ts";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

const OWN = { password: "the administrator's" };
const OWN_LOGIN = "auth/strongroom-admins/login/admin";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let admin: { readonly token: string; readonly entityId: string };

async function move(token = admin.token, ...flags: string[]): Promise<Body> {
  await old.storeMounts();
  const args = ["import", "-complete", "-delete", "-yes", "-format=json", ...flags];
  const { code, out, err } = await to.run(args, { other: from, typed: old.share, environment: { VAULT_TOKEN: token } });
  expect(out, err).not.toBe("");
  return { code, ...JSON.parse(out).data };
}

/** Gives the source a user with an entity of the same name, and returns the entity's ID. */
async function addPerson(name: string): Promise<string> {
  await from.write(`auth/userpass/users/${name}`, { password: "old" });
  const { entityId } = await from.logIn(`auth/userpass/login/${name}`, { password: "old" });
  await from.write(`identity/entity/id/${entityId}`, { name });
  old.putUser(name);
  return entityId;
}

async function addToDefault(text: string): Promise<void> {
  const { policy } = await from.read("sys/policies/acl/default");
  await from.write("sys/policies/acl/default", { policy: `${String(policy)}\n${text}` });
}

async function expectFullAccess(token: string): Promise<void> {
  await to.write("sys/policies/acl/probe", { policy: rule("a") }, { token });
  await to.remove("sys/policies/acl/probe");
}

beforeEach(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.write("sys/auth/userpass", { type: "userpass" });
  const address = new URL(to.address);
  const connection = { address, token: to.node.rootToken, caCertificates: [] as readonly string[] };
  await createAdministrator(
    connection as Parameters<typeof createAdministrator>[0],
    { name: "admin", ...OWN },
    address,
  );
  admin = await to.logIn("auth/userpass/login/admin", OWN);
});
afterEach(() => Promise.all([from.close(), to.close()]));

describe("the administrator of a complete move", () => {
  it("gives way to the source's admin, who arrives whole, and keeps the password and the token", async () => {
    const id = await addPerson("admin");
    await addPerson("admin-strongroom");
    expect(await move(admin.token, "-plan")).toHaveProperty("gaps", {});
    expect(await to.logIn("auth/userpass/login/admin", OWN)).toMatchObject({ entityId: admin.entityId });
    for (let round = 0; round < 2; round++) {
      const report = await move();
      expect([report["gaps"], report["code"]]).toEqual([{}, 0]);
      expect(report["access"]).toMatchObject({ by_source: 0, by_evaluator: 0 });
    }
    expect(await to.accessor("userpass")).toBe(await from.accessor("userpass"));
    expect(await to.read("identity/entity/name/admin")).toMatchObject({ id, group_ids: [] });
    await to.write("auth/userpass/users/admin/password", { password: "new" });
    expect(await to.logIn("auth/userpass/login/admin", { password: "new" })).toMatchObject({ entityId: id });
    await expectFullAccess(admin.token);
    await expectFullAccess((await to.logIn(OWN_LOGIN, OWN)).token);
  });

  it("is guarded against the source's helpdesk, also if an earlier release has set the cluster up", async () => {
    await to.write("sys/administrators", { group_id: "" });
    await addPerson("ann");
    await from.write("sys/policies/acl/helpdesk", { policy: rule("auth/+/users/+/password", "update") });
    to.refuse("read sys/administrators", 404);
    expect(await move()).toHaveProperty("gaps", { "sys/administrators": has("Upgrade all members") });
    to.answers.clear();
    expect(await move()).toHaveProperty("gaps", {});
    const { token } = await to.createToken({ policies: ["helpdesk"] });
    const reset = (user: string) => to.write(`auth/${user}/password`, { password: "new" }, { token });
    await reset("userpass/users/ann");
    await expect(reset("strongroom-admins/users/admin")).rejects.toThrow("only the administrators");
  });

  it("keeps its login where it is if the source does not need the path", async () => {
    await from.remove("sys/auth/userpass");
    await from.write("identity/entity", { name: "admin" });
    expect(await move()).toHaveProperty("gaps", {});
    await expectFullAccess((await to.logIn("auth/userpass/login/admin", OWN)).token);
  });

  it("is asked for no second factor of the source, until an operator ends the exemption", async () => {
    await addPerson("ann");
    const { method_id } = await from.write("identity/mfa/method/totp", { issuer: "shop" });
    const enforcement = "identity/mfa/login-enforcement/all";
    await from.write(enforcement, { mfa_method_ids: [method_id], auth_method_types: ["userpass"] });
    const asks = async (path: string, body: Body) =>
      JSON.stringify(await to.call("update", path, { body, token: null }));
    await move();
    await to.write("auth/userpass/users/ann/password", { password: "new" });
    expect(await asks("auth/userpass/login/ann", { password: "new" })).toContain("mfaRequirement");
    await expectFullAccess((await to.logIn(OWN_LOGIN, OWN)).token);
    await to.write(enforcement, { exempt_entity_ids: "" });
    await move();
    expect(await asks(OWN_LOGIN, OWN)).toContain("mfaRequirement");
  });

  it("is not bound by a narrower rule in the source's policy default", async () => {
    await addToDefault(rule("sys/policies/acl/probe", "read"));
    expect(await move()).toHaveProperty("gaps", {});
    await expectFullAccess(admin.token);
    await expectFullAccess((await to.logIn(OWN_LOGIN, OWN)).token);
  });

  it.each([
    rule("sys/policies/acl/probe", "deny"),
    rule("*", "deny"),
    'path "sys/policies/acl/probe" { capabilities = ["update"], required_parameters = ["reason"] }',
  ])("logs in again before the source's policy default arrives with %s", async (restriction) => {
    await addToDefault(restriction);
    await old.storeMounts();
    const environment = { VAULT_TOKEN: admin.token };
    const { err } = await to.run(["import", "-complete", "-yes"], { other: from, typed: old.share, environment });
    expect(err).toContain("-path=strongroom-admins username=admin");
    await expectFullAccess(admin.token);
    const { token } = await to.logIn(OWN_LOGIN, OWN);
    expect(await move(token)).toHaveProperty("gaps", {});
    expect(await to.read("sys/policies/acl/default")).toHaveProperty("policy", has(restriction));
    await expectFullAccess(token);
  });

  it("gives up the names of its group, policy and auth method, whenever the source takes them", async () => {
    const ann = await addPerson("ann");
    const objects: string[] = [];
    for (const [policy, group] of [
      ["strongroom-admin", "strongroom-admins"],
      ["strongroom-local-admin", "strongroom-local-admins"],
    ]) {
      const [policyPath, groupPath] = [`sys/policies/acl/${policy}`, `identity/group/name/${group}`];
      await from.write(policyPath, { policy: rule("a") });
      const { id } = await from.write(groupPath, { policies: [policy], member_entity_ids: [ann] });
      expect(await move(admin.token, "-plan")).toHaveProperty("gaps", {});
      expect(await move()).toMatchObject({ code: 0, access: { by_source: 0, by_evaluator: 0 } });
      expect(await to.read(policyPath)).toHaveProperty("policy", rule("a"));
      expect(await to.read(groupPath)).toMatchObject({ id, member_entity_ids: [ann] });
      await expectFullAccess(admin.token);
      objects.push(policyPath, groupPath);
    }
    await from.remove(...objects);
    await from.write("sys/auth/strongroom-admins", { type: "userpass" });
    expect(await move()).toHaveProperty("gaps", {});
    expect(await to.accessor("strongroom-admins")).toBe(await from.accessor("strongroom-admins"));
    await expectFullAccess((await to.logIn("auth/strongroom-admins-2/login/admin", OWN)).token);
  });

  it.each([
    { allowed_policies_glob: "*" },
    { allowed_policies_glob: "*-admin" },
    { disallowed_policies: "admin", allowed_policies_glob: "*" },
  ])("lets a token role with %j arrive, which cannot issue its policy", async (role) => {
    await from.write("auth/token/roles/jobs", role);
    for (let round = 0; round < 2; round++) expect(await move()).toHaveProperty("gaps", {});
    const { policies } = await to.read("identity/group/name/strongroom-admins");
    expect(policies).toEqual(["strongroom-local-admin"]);
    expect(await to.keys("sys/policies/acl")).not.toContain("strongroom-admin");
    await to.write("auth/token/create/jobs", { policies: ["team-admin"] });
    await expect(to.write("auth/token/create/jobs", { policies })).rejects.toThrow("must be subset");
    await expectFullAccess(admin.token);
  });

  it("keeps the name of its policy if a user or the import's token holds that directly", async () => {
    const policies = ["strongroom-admin"];
    await from.write("sys/policies/acl/strongroom-admin", { policy: rule("a") });
    const gaps = { "sys/policies/acl/strongroom-admin/settings": has("Rename it at the source") };
    const { token } = await to.createToken({ policies });
    expect(await move(token)).toHaveProperty("gaps", gaps);
    await to.write("auth/strongroom-admins/users/admin", { token_policies: policies });
    expect(await move()).toHaveProperty("gaps", gaps);
    await expectFullAccess(admin.token);
  });

  it("shares an auth method that others use here, and withholds none of the source's other users", async () => {
    await to.write("auth/userpass/users/local", { password: "pw" });
    for (const name of ["admin", "ann"]) await addPerson(name);
    await old.storeMounts();
    const example = String(blocksOf("operate/merge.md")[0]).trim().split(" ").slice(1, -1);
    const { gaps } = await to.report(example, { other: from, typed: old.share });
    expect(await move()).toHaveProperty("gaps", gaps);
    expect(Object.values(gaps as Body)).toEqual([has("an administrator"), has("strongroom auth move")]);
    expect(await to.keys("auth/userpass/users")).toEqual(["admin", "ann", "local"]);
    await expectFullAccess((await to.logIn("auth/userpass/login/admin", OWN)).token);
  });
});

describe("an imported person who is made an administrator", () => {
  let id: string;
  let token: string;
  beforeEach(async () => {
    id = await addPerson("ann");
    await move();
    const members = (await to.read("identity/group/name/strongroom-admins"))["member_entity_ids"] as string[];
    await to.write("identity/group/name/strongroom-admins", { member_entity_ids: [...members, id] });
    await to.write("auth/userpass/users/ann/password", { password: "new" });
    ({ token } = await to.logIn("auth/userpass/login/ann", { password: "new" }));
  });

  it("keeps the grant, which is a gap until it is dismissed", async () => {
    const gap = `identity/entity/id/${id}/access`;
    expect(await move(token)).toHaveProperty("gaps", { [gap]: has("added to strongroom-admins here") });
    expect((await to.run(["cut-over"])).err).toContain(gap);
    await to.run(["bridge", "dismiss", gap]);
    expect(await move(token)).toHaveProperty("gaps", {});
    await expectFullAccess(token);
  });

  it.each(["disabled", "deleted"])("is not %s by their own import", async (fate) => {
    const path = `identity/entity/id/${id}`;
    await (fate === "deleted" ? from.remove(path) : from.write(path, { disabled: true }));
    expect(Object.values((await move(token))["gaps"] as Body)).toContainEqual(has("you are logged in as this entity"));
    await expectFullAccess(token);
  });
});
