/** What logins at the source have written to an entity arrives with a complete move, whether or not the entity has a token. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

const [LOGIN, PASSWORD] = ["auth/userpass/login/ada", { password: "pw" }];

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let entityId: string;
let groupId: string;
let members: readonly string[];
const move = (...flags: string[]) => to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const membersHere = async () => (await to.read(`identity/group/id/${groupId}`))["member_entity_ids"] ?? [];

/** Ada has a password, and a login through the directory, whose group denies her the salaries. */
beforeEach(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.fill({
    "sys/auth/userpass": { type: "userpass" },
    "sys/auth/sso": { type: "jwt" },
    "sys/policies/acl/reader": { policy: rule("secret/*") },
    "sys/policies/acl/fence": { policy: rule("secret/data/salaries", "deny") },
    "auth/userpass/users/ada": { ...PASSWORD, token_policies: ["reader"] },
  });
  ({ entityId } = await from.logIn(LOGIN, PASSWORD));
  groupId = String(
    (await from.write("identity/group", { name: "guests", type: "external", policies: ["fence"] }))["id"],
  );
  const mount_accessor = await from.accessor("sso");
  const { id } = await from.write("identity/entity-alias", { name: "ada", canonical_id: entityId, mount_accessor });
  await from.write("identity/group-alias", { name: "guests", canonical_id: groupId, mount_accessor });
  members = [entityId];
  from.amend(`read identity/group/id/${groupId}`, (data) => ({ ...data, member_entity_ids: members }));
  from.amend(`read identity/entity-alias/id/${String(id)}`, (data) => ({ ...data, metadata: { team: "web" } }));
  old.putUser("ada");
  await old.storeMounts();
});
afterEach(() => Promise.all([from.close(), to.close()]));

describe("a complete move", () => {
  it("keeps the deny of an external group after the person's last token has ended", async () => {
    old.putToken("ada", { path: LOGIN, entity_id: entityId });
    expect(await move("-plan")).toHaveProperty("gaps", {});
    await move();
    old.removeToken("ada");
    expect(await move("-delete")).toMatchObject({ code: 0, other_effects: [] });
    await to.write("auth/userpass/users/ada/password", PASSWORD);
    const { token } = await to.logIn(LOGIN, PASSWORD);
    await expect(to.read("secret/data/salaries", { token })).rejects.toThrow("permission denied");
    expect((await to.read(`identity/entity/id/${entityId}`))["aliases"]).toContainEqual(
      expect.objectContaining({ metadata: { team: "web" } }),
    );
  });

  it("keeps the second factor of an external group for a person who never had a token", async () => {
    const { method_id } = await from.write("identity/mfa/method/totp", { issuer: "shop" });
    await from.write("identity/mfa/login-enforcement/all", {
      mfa_method_ids: [method_id],
      identity_group_ids: [groupId],
    });
    await move();
    await to.write("auth/userpass/users/ada/password", PASSWORD);
    expect(JSON.stringify(await to.call("update", LOGIN, { body: PASSWORD, token: null }))).toContain("mfaRequirement");
  });

  it.each(["deleted", "changed"])(
    "deletes a group and an auth method whose enforcement the source has %s",
    async (fate) => {
      const { method_id } = await from.write("identity/mfa/method/totp", { issuer: "shop" });
      const { id } = await from.write("identity/group", { name: "staff" });
      await from.write("sys/auth/old", { type: "userpass" });
      const path = "identity/mfa/login-enforcement/all";
      const subjects = { identity_group_ids: [id], auth_method_accessors: [await from.accessor("old")] };
      await from.write(path, { mfa_method_ids: [method_id], ...subjects });
      await move();
      await from.write(path, { identity_group_ids: [groupId], auth_method_accessors: [] });
      for (const each of [...(fate === "deleted" ? [path] : []), "identity/group/name/staff", "sys/auth/old"])
        await from.call("delete", each);
      expect(await move("-delete")).toHaveProperty("gaps", {});
      expect(await to.keys("identity/group/name")).toEqual(["guests"]);
      expect(await to.read("sys/auth")).not.toHaveProperty("old/");
    },
  );

  it("follows the source's memberships, and ends none that it has not read", async () => {
    await move();
    await move("-only=secret/");
    expect(await membersHere()).toEqual([entityId]);
    from.refuse("list identity/group/id");
    await move();
    expect(await membersHere()).toEqual([entityId]);
    from.answers.delete("list identity/group/id");
    members = [];
    expect(await move()).toHaveProperty("gaps", {});
    expect(await membersHere()).toEqual([]);
  });

  it("disables a person whose external group has a namesake here that gives more", async () => {
    const { id } = await to.write("identity/group", { name: "guests", type: "external", policies: ["fence"] });
    await to.write("identity/group", { name: "operators", policies: ["local"], member_group_ids: [id] });
    await move();
    expect(await to.read(`identity/entity/id/${entityId}`)).toMatchObject({ disabled: true });
  });

  it("leaves the memberships when the move is given up, as it leaves the passwords", async () => {
    old.putToken("ada", { path: LOGIN, entity_id: entityId });
    await move();
    await to.remove("sys/move");
    await to.runTasks("move-settle");
    expect(await to.keys("auth/token/accessors")).not.toContain("ada");
    expect(await membersHere()).toEqual([entityId]);
  });

  it("withholds the logins of a person whose membership the destination has refused", async () => {
    to.refuse("update sys/move/aliases");
    const { gaps } = await move();
    expect(gaps).toMatchObject({ "auth/userpass/users/ada": has("its external groups did not arrive") });
    to.answers.clear();
    expect(await move()).toHaveProperty("gaps", {});
  });

  it("holds up the cut-over for an equal object that may grant more here, until it is accepted", async () => {
    const path = "sys/policies/acl/asterisk";
    await from.write(path, { policy: rule("secret/data/a", "update", 'allowed_parameters = { "data" = ["*"] }') });
    expect(Object.keys((await move())["gaps"] as Body)).toEqual([`${path}/access`]);
    expect((await to.run(["cut-over"])).err).toContain(`${path}/access`);
    expect(await move(`-accept=${path}`)).toHaveProperty("gaps", {});
  });
});
