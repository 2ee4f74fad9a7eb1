import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const PATH = "identity/group/name/devs";
const GATE = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';

async function open() {
  const site = await Site.open();
  await site.put("shop/db", { password: "first" });
  const [ann, bob] = [await site.person("ann"), await site.person("bob")];
  const { id } = await site.write<{ id: string }>(PATH, {});
  const members = async () =>
    (
      await site.json<{ data: { members: { name: string; label?: string }[] } }>("group list -format=json devs")
    ).data.members.map(({ name, label = name }) => label);
  const owner = async (policy: string) => {
    await site.policy("owner", policy);
    return (await site.person("olga", ["owner"])).token;
  };
  return { site, ann, bob, id, members, owner };
}

describe("group add, list and remove", () => {
  it("change single members by name, and can be repeated", async () => {
    const { site } = await open();
    await site.write("identity/group/name/ops", {});
    expect(
      await site.session(
        "group list devs",
        "group add Devs ann ops",
        "group add -for=8h devs bob",
        "group add devs ann",
        "group list devs",
        "group remove devs bob ops",
        "group remove devs bob",
        "group list devs",
        "group list",
      ),
    ).toMatchInlineSnapshot(`
      "$ group list devs
      The group has no members.
      $ group add Devs ann ops
      Success! Added ann to devs.
      Success! Added the group ops to devs.
      $ group add -for=8h devs bob
      Success! Added bob to devs until 2030-01-01T08:00:00Z.
      $ group add devs ann
      No change: ann is in devs already.
      $ group list devs
      Name | Kind | Until
      ann | person
      bob | person | 2030-01-01T08:00:00Z
      ops | group
      $ group remove devs bob ops
      Success! Removed bob from devs.
      Success! Removed the group ops from devs.
      $ group remove devs bob
      No change: bob is no direct member of devs.
      $ group list devs
      Name | Kind | Until
      ann | person
      $ group list
      Keys
      devs
      ops"
    `);
  });

  it("refuse the whole request for one bad name, and say why", async () => {
    const { site, members } = await open();
    await site.write("identity/group/name/directory", { type: "external" });
    await site.write("identity/group/name/bob", {});
    await site.run("group add devs ann");
    expect(
      await site.session(
        "group add devs person:bob nobody",
        "group add devs bob",
        "group add devs devs",
        "group add -for=1h devs ann",
        "group add directory ann",
        "group add dvs ann",
        "group list dvs",
      ),
    ).toMatchInlineSnapshot(`
      "$ group add devs person:bob nobody
      ! POST identity/group-members/devs: 400 * no person or group of this namespace is named "nobody": a person must first log in, or be invited
      exit 2
      $ group add devs bob
      ! POST identity/group-members/devs: 400 * "bob" has several meanings: give one of entity:bob, group:bob
      exit 2
      $ group add devs devs
      ! POST identity/group-members/devs: 400 * cyclic relationship detected for member group ID "<id>"
      exit 2
      $ group add -for=1h devs ann
      ! POST identity/group-members/devs: 400 * "ann" is a member without an end: remove that first
      exit 2
      $ group add directory ann
      ! POST identity/group-members/directory: 400 * an external group gets its people from logins: change them in the directory
      exit 2
      $ group add dvs ann
      ! POST identity/group-members/dvs: 400 * there is no group named "dvs": create it, or restore it from the trash
      exit 2
      $ group list dvs
      ! No group of this namespace is named "dvs".
      exit 1"
    `);
    expect(await members()).toEqual(["ann"]);
  });

  it("lose no member to a racing write, and outdate its check-and-set", async () => {
    const { site, bob, members } = await open();
    site.beforeNextCommit(() => site.write("identity/group-members/devs", { add: [bob.id] }));
    expect((await site.run("group add devs ann")).code).toBe(0);
    expect(await members()).toEqual(["ann", "bob"]);
    expect(await site.read(PATH)).toMatchObject({ modify_index: 3 });
  });

  it("change no group in the trash, which returns with its members", async () => {
    const { site, members } = await open();
    await site.session("group add devs ann", `delete ${PATH}`);
    expect((await site.run("group remove devs ann")).err).toContain("restore it from the trash");
    await site.run(`trash restore ${PATH}`);
    expect(await members()).toEqual(["ann"]);
  });

  it("report the ways and the known values in each folder of the group", async () => {
    const { site, ann } = await open();
    await site.put("pay/key", { key: "first" });
    await site.policy("pay", { "secret/data/pay/*": "read" });
    await site.write("identity/group/name/staff", { policies: ["pay"] });
    await site.session("group add staff devs", "group add devs ann", "kv share secret/shop devs editor");
    await site.run("kv share secret/pay ann viewer");
    await site.write("secret/data/shop/db", { data: { password: "hers" } }, ann);
    expect(await site.session("group remove -mark-due devs ann")).toMatchInlineSnapshot(`
      "$ group remove -mark-due devs ann
      Success! Removed ann from devs.

      In secret/pay/:
      Not ended:
        the person ann can still read through the share of secret/pay/ with ann
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace: ann has read or written no current value here.

      In secret/shop/:
      Ended: the present shares, policies and credentials of ann do not reach secret/shop/.
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace, because ann has read or written these:
        secret/shop/db
      1 secret needs new values: see \`strongroom expiring\`.
      Not checked: all but whole KV folders in the group's policies: pay.
      exit 3"
    `);
    expect((await site.run({ line: "kv get secret/shop/db", token: ann.token })).code).toBe(2);
  });
});

describe("the rights to a group's members", () => {
  it("are those to the group, with its rules about parameters", async () => {
    const { site, bob, members, owner } = await open();
    await site.write("identity/group/name/admins", {});
    await site.run("kv share secret/shop devs viewer");
    const token = await owner(`path "${PATH}" {
      capabilities = ["update"]
      allowed_parameters = { member_entity_ids = [] }
      denied_parameters = { member_entity_ids = ["${bob.id}"] }
    }`);
    const errorOf = async (line: string) => (await site.run({ line, token })).err;
    for (const line of ["group add admins ann", "group add none ann", "group add admins nobody"])
      expect(await errorOf(line)).toContain("needs update on the group");
    expect(await errorOf("group list devs")).toContain("needs read on the group");
    for (const name of ["bob", "admins"]) expect(await errorOf(`group add devs ${name}`)).toContain("parameters");
    expect(await errorOf("group add -for=1h devs ann")).toContain("also needs update on identity/membership/");
    expect(await errorOf("group add devs ann")).toBe("");
    expect(await members()).toEqual(["ann"]);
    const { code, out } = await site.run({ line: "group remove devs ann", token });
    expect([code, out.includes("shop"), out.includes("Not checked: 1 folder")]).toEqual([0, false, true]);
  });

  it.each(["add", "rename"])("wait at the group's gate, for the people who were named: %s", async (then) => {
    const { site, ann, bob, id, members, owner } = await open();
    await site.policy("approve", { "sys/control-group/authorize": "update" });
    await site.write("identity/group/name/security", { policies: ["approve"], member_entity_ids: [bob.id] });
    await site.write(`identity/entity/id/${ann.id}`, { name: "newcomer" });
    const token = await owner(`path "identity/group/id/${id}" { capabilities = ["update"]\n${GATE} }`);
    const held = await site.run({ line: "group add -approval-reason=joins devs newcomer", token });
    expect([held.code === 0, await members()]).toEqual([false, []]);
    const [accessor = ""] = /\b[0-9A-Za-z]{24}\b/.exec(held.out + held.err) ?? [];
    await site.write("sys/control-group/authorize", { accessor }, bob);
    if (then === "rename") {
      await site.write(`identity/entity/id/${ann.id}`, { name: "former" });
      await site.write("identity/entity/name/newcomer", {});
    }
    await site.run({ line: `approvals run ${accessor}`, token });
    expect(await members()).toEqual(then === "add" ? ["newcomer"] : []);
  });
});
