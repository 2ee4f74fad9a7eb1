/** What the pages of people need: names for all entities, edits that lose nothing, and the state of enrolments. */
import { defaultBudgetLimits } from "@strongroom/core/budget-limits";
import { describe, expect, it } from "vitest";
import { authOf, bodyOf } from "../testing/index.ts";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { identityScene } from "../testing/scenes/identities.ts";

type Listing = { keys: string[]; key_info: Record<string, { name: string; logins: string[] }>; total?: number };

async function listed(world: MemoryCluster, given: Record<string, string>, token?: string): Promise<Listing> {
  const query = new Map(Object.entries(given).map(([name, value]) => [name, [value]]));
  const data = await world.data("list", "identity/entity/id/", { query, ...(token && { token }) });
  return (data ?? { keys: [], key_info: {} }) as Listing;
}

function namesOf({ keys, key_info: info }: Listing): unknown[] {
  return keys.map((id) => info[id]?.logins[0] ?? info[id]?.name);
}

async function created(world: MemoryCluster, ...names: string[]): Promise<string[]> {
  const ids = [];
  for (const name of names) ids.push(String((await world.write("identity/entity", { name }))?.["id"]));
  return ids;
}

describe("the brief list of entities", () => {
  it("is sorted, searched and paged by the names that users know", async () => {
    const world = await identityScene();
    await world.logInAs("alice");
    const [zoe = "", al = ""] = await created(world, "Zoe Alt", "al", "Alma", "Val", "bea");
    const names = async (given: Record<string, string>) => namesOf(await listed(world, given));
    expect(await names({ brief: "true" })).toEqual(["al", "Alma", "bea", "userpass-alice", "Val", "Zoe Alt"]);
    expect(await names({ search: "AL" })).toEqual(["al", "Alma", "userpass-alice", "Val", "Zoe Alt"]);
    expect(await names({ search: "val" })).toEqual(["Val"]);
    expect(await names({ search: " alt  zo" })).toEqual(["Zoe Alt"]);
    expect(await names({ search: zoe })).toEqual(["Zoe Alt"]);
    expect(await names({ search: "nobody" })).toEqual([]);
    expect(await names({ ids: `${zoe},gone,a/b,${al},${al}` })).toEqual(["al", "Zoe Alt"]);
    const page = await listed(world, { search: "al", after: al, limit: "2" });
    expect([namesOf(page), page.total]).toEqual([["Alma", "userpass-alice"], 5]);
    await created(world, "a zoe", "zoey", "zoe");
    expect(await names({ search: "zoe" })).toEqual(["zoe", "Zoe Alt", "zoey", "a zoe"]);
  });

  it("follows each change on both workers, in each namespace", async () => {
    const world = await identityScene();
    await world.write("sys/namespaces/team");
    await world.write("team/identity/entity", { name: "tim" });
    const query = new Map([["brief", ["true"]]]);
    const expectNames = async (names: string[], prefix = "") => {
      for (const node of [...world.nodes, ...world.nodes]) {
        const listing = bodyOf(await node.call("list", `${prefix}identity/entity/id/`, { query }));
        expect(namesOf(listing as Listing)).toEqual(names);
      }
    };
    const [ann] = await created(world, "ann");
    await expectNames(["ann"]);
    await expectNames(["tim"], "team/");
    await expectNames(["ann"]);
    await created(world, "bea");
    await expectNames(["ann", "bea"]);
    await world.write(`identity/entity/id/${ann}`, { name: "cleo" });
    await expectNames(["bea", "cleo"]);
    await world.logInAs("alice");
    await expectNames(["bea", "cleo", "userpass-alice"]);
    await world.data("delete", "identity/entity/name/bea");
    await expectNames(["cleo", "userpass-alice"]);
  });

  it("tells nothing about the entities that a filter hides", async () => {
    const world = await identityScene();
    const [hidden = "", ...shown] = await created(world, "ann", "anna", "anne", "annika");
    const policy = `path "identity/entity/id/" {
        capabilities = ["list"]
        list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"
      }
      ${shown.map((id) => `path "identity/entity/id/${id}" { capabilities = ["read"] }`).join("\n")}`;
    await world.write("sys/policies/acl/some", { policy });
    const made = await world.node.call("update", "auth/token/create", { body: { policies: ["some"] } });
    const token = authOf(made).token;
    const questions = [
      { search: "ann", limit: "2" },
      { brief: "true" },
      { ids: hidden },
      { search: hidden },
      { brief: "true", after: hidden },
    ];
    const answers = () => Promise.all(questions.map((given) => listed(world, given, token).catch(String)));
    const before = await answers();
    expect(before[0]).toEqual({ keys: shown.slice(0, 2), key_info: expect.anything() });
    await world.data("delete", `identity/entity/id/${hidden}`);
    expect(await answers()).toEqual(before);
  });

  it("has the keys of the full list, with login names and without the role ID of an AppRole", async () => {
    const world = await identityScene();
    await world.logInAs("alice");
    const role = { role_id: "the-role-id", bind_secret_id: false, token_bound_cidrs: "0.0.0.0/0" };
    await world.write("auth/approle/role/web", role);
    await world.write("auth/approle/login", { role_id: role.role_id }, { token: null });
    await world.write("identity/entity", { name: "Zoe", disabled: true });
    const list = (given: Record<string, string>) => listed(world, given);
    const { keys, key_info: info } = await list({ brief: "true" });
    expect(keys.toSorted()).toEqual((await list({})).keys);
    const generated = expect.stringMatching(/^entity_/);
    expect(new Set(Object.values(info))).toEqual(
      new Set([
        { name: generated, logins: ["userpass-alice"] },
        { name: generated, logins: ["auth/approle/role/web"] },
        { name: "Zoe", logins: [], disabled: true },
      ]),
    );
    const page = await list({ brief: "true", after: keys[0] ?? "", limit: "1" });
    expect([page.keys, Object.keys(page.key_info)]).toEqual([[keys[1]], [keys[1]]]);

    await world.write("identity/entity/name/Zoe", { disabled: false });
    expect(Object.values((await list({ brief: "true" })).key_info)).toContainEqual({ name: "Zoe", logins: [] });
    await world.data("delete", "identity/entity/name/Zoe");
    expect((await list({ brief: "true" })).keys).toHaveLength(2);
  });

  it("counts against the client's memory while it is collected, however short its page is", async () => {
    const world = await identityScene();
    for (let i = 0; i < 150; i++) await world.write("identity/entity", { name: `${i}`.padEnd(1000, "x") });
    const { responses } = world.node.services.budgets;
    const query = new Map(Object.entries({ brief: ["true"], limit: ["1"] }));
    const list = () => world.data("list", "identity/entity/id/", { query });
    const others = { tenant: "other", client: "others" };
    const taken = defaultBudgetLimits(1).responses - 100_000;
    responses.add(others, taken);
    expect(await world.data("list", "identity/entity/name/", { query })).toMatchObject({
      keys: { length: 1 },
    });
    await expect(list()).rejects.toMatchObject({ code: "overloaded" });
    responses.add(others, -taken);
    expect(await list()).toMatchObject({ keys: { length: 1 } });
  });
});

describe("a write with cas", () => {
  it.each([
    ["group/name/ops", "modify_index", "policies"],
    ["entity/name/ann", "settings_digest", "policies"],
    ["mfa/login-enforcement/all", "settings_digest", "auth_method_types"],
  ])("succeeds for one of two clients that have read %s", async (below, version, field) => {
    const world = await identityScene();
    const path = `identity/${below}`;
    const method = (await world.write("identity/mfa/method/totp", { issuer: "Shop" }))?.["method_id"];
    const first = { [field]: "token", ...(below.startsWith("mfa") && { mfa_method_ids: [method] }) };
    const write = (body: Record<string, unknown>) => world.write(path, body);
    const mismatch = { code: "check_and_set_mismatch" };
    await expect(write({ ...first, cas: 1 })).rejects.toMatchObject(mismatch);
    await write({ ...first, cas: 0 });
    await expect(write({ cas: 0 })).rejects.toMatchObject(mismatch);
    const cas = (await world.read(path))?.[version];
    const names = ["approle", "userpass"];
    const results = await Promise.allSettled(names.map((name) => write({ [field]: name, cas })));
    const winners = names.filter((_name, index) => results[index]?.status === "fulfilled");
    expect(winners).toHaveLength(1);
    expect((await world.read(path))?.[field]).toEqual(winners);
  });

  it("is refused after any change of an entity's settings, and not after its login", async () => {
    const world = await identityScene();
    await world.logInAs("alice");
    const path = `identity/entity/id/${(await listed(world, {})).keys[0]}`;
    const digest = async () => (await world.read(path))?.["settings_digest"];
    for (const change of [{ name: "Alice" }, { metadata: { desk: "4" } }, { policies: "app" }, { disabled: true }]) {
      const cas = await digest();
      await world.logInAs("alice");
      await world.write(path, { ...change, cas });
      await expect(world.write(path, { cas })).rejects.toMatchObject({ code: "check_and_set_mismatch" });
    }
  });
});

describe("the enrolment of an entity", () => {
  it("says for each TOTP method whether a login asks for it and whether the entity has a secret", async () => {
    const world = await identityScene();
    const alias = { name: "alice", mount_accessor: await world.accessor("userpass") };
    const entity = (await world.write("identity/entity-alias", alias))?.["canonical_id"];
    const id = (await world.write("identity/mfa/method/totp", { issuer: "Shop" }))?.["method_id"];
    const methods = async () => (await world.read(`identity/mfa/enrolment/${String(entity)}`))?.["methods"];
    const method = { id, issuer: "Shop", name: "" };
    expect(await methods()).toEqual([{ ...method, enforced: false, enrolled: false }]);
    await world.write("identity/mfa/login-enforcement/all", {
      mfa_method_ids: [id],
      auth_method_types: "userpass",
    });
    expect(await methods()).toEqual([{ ...method, enforced: true, enrolled: false }]);
    const made = await world.write("identity/mfa/method/totp/admin-generate", {
      method_id: id,
      entity_id: entity,
    });
    expect(made?.["url"]).toMatch(/^otpauth:\/\/totp\/Shop:userpass-alice\?/);
    expect(await methods()).toEqual([{ ...method, enforced: true, enrolled: true }]);
  });
});

describe("the brief list of groups", () => {
  it("is sorted and searched by name or alias, and describes a group as the plain list does", async () => {
    const world = await identityScene();
    const group = async (fields: object) => String((await world.write("identity/group", fields))?.["id"]);
    const web = await group({ name: "Web", member_entity_ids: await created(world, "ann") });
    const ops = await group({ name: "ops" });
    const unnamed = await group({ type: "external" });
    const accessor = (await world.data("read", "sys/auth/userpass"))?.["accessor"];
    await world.write("identity/group-alias", { name: "sales-web", canonical_id: unnamed, mount_accessor: accessor });
    const list = async (given: Record<string, string>) => {
      const query = new Map(Object.entries(given).map(([name, value]) => [name, [value]]));
      return (await world.data("list", "identity/group/id/", { query })) as Listing;
    };
    expect(await list({ brief: "true" })).toEqual({ ...(await list({})), keys: [ops, unnamed, web], total: 3 });
    expect(await list({ search: "web", limit: "1" })).toMatchObject({ keys: [web], total: 2 });
    expect((await list({ ids: `${web},gone` })).key_info).toEqual({
      [web]: { name: "Web", num_member_entities: 1, num_parent_groups: 0 },
    });
  });
});
