/** What the pages of people need: names for all entities, edits of a group that lose nothing, and the state of enrolments. */
import { defaultBudgetLimits } from "@strongroom/core/budget-limits";
import { describe, expect, it } from "vitest";
import { IdentityWorld } from "../testing/identity-world.ts";

describe("the brief list of entities", () => {
  it("has the keys of the full list, with login names and without the role ID of an AppRole", async () => {
    const world = await IdentityWorld.open();
    await world.login("alice");
    const role = { role_id: "the-role-id", bind_secret_id: false, token_bound_cidrs: "0.0.0.0/0" };
    await world.call("update", "auth/approle/role/web", role);
    await world.call("update", "auth/approle/login", { role_id: role.role_id }, { token: null });
    await world.call("update", "identity/entity", { name: "Zoe", disabled: true });
    const list = async (given: Record<string, string>) => {
      const query = new Map(Object.entries(given).map(([name, value]) => [name, [value]]));
      return (await world.call("list", "identity/entity/id/", undefined, { query })) as {
        keys: string[];
        key_info: object;
      };
    };
    const { keys, key_info: info } = await list({ brief: "true" });
    expect(keys).toEqual((await list({})).keys);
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

    await world.call("update", "identity/entity/name/Zoe", { disabled: false });
    expect(Object.values((await list({ brief: "true" })).key_info)).toContainEqual({ name: "Zoe", logins: [] });
    await world.call("delete", "identity/entity/name/Zoe");
    expect((await list({ brief: "true" })).keys).toHaveLength(2);
  });

  it("counts against the client's memory while it is collected, however short its page is", async () => {
    const world = await IdentityWorld.open();
    for (let i = 0; i < 150; i++) await world.call("update", "identity/entity", { name: `${i}`.padEnd(1000, "x") });
    const { responses } = world.nodes[0].services.budgets;
    const query = new Map(Object.entries({ brief: ["true"], limit: ["1"] }));
    const list = () => world.call("list", "identity/entity/id/", undefined, { query });
    const others = { tenant: "other", client: "others" };
    const taken = defaultBudgetLimits(1).responses - 100_000;
    responses.add(others, taken);
    expect(await world.call("list", "identity/entity/name/", undefined, { query })).toMatchObject({
      keys: { length: 1 },
    });
    await expect(list()).rejects.toMatchObject({ code: "overloaded" });
    responses.add(others, -taken);
    expect(await list()).toMatchObject({ keys: { length: 1 } });
  });
});

describe("a write of a group with cas", () => {
  it("succeeds for one of two clients that have read the same group", async () => {
    const world = await IdentityWorld.open();
    const path = "identity/group/name/ops";
    const write = (body: Record<string, unknown>) => world.call("update", path, body);
    const mismatch = { code: "check_and_set_mismatch" };
    await expect(write({ cas: 1 })).rejects.toMatchObject(mismatch);
    await write({ cas: 0 });
    await expect(write({ cas: 0 })).rejects.toMatchObject(mismatch);
    const cas = (await world.call("read", path))?.["modify_index"];
    const names = ["app", "home"];
    const results = await Promise.allSettled(names.map((policies) => write({ policies, cas })));
    const winners = names.filter((_name, index) => results[index]?.status === "fulfilled");
    expect(winners).toHaveLength(1);
    expect((await world.call("read", path))?.["policies"]).toEqual(winners);
  });
});

describe("the enrolment of an entity", () => {
  it("says for each TOTP method whether a login asks for it and whether the entity has a secret", async () => {
    const world = await IdentityWorld.open();
    const alias = { name: "alice", mount_accessor: await world.accessor("userpass/") };
    const entity = (await world.call("update", "identity/entity-alias", alias))?.["canonical_id"];
    const id = (await world.call("update", "identity/mfa/method/totp", { issuer: "Shop" }))?.["method_id"];
    const methods = async () => (await world.call("read", `identity/mfa/enrolment/${String(entity)}`))?.["methods"];
    const method = { id, issuer: "Shop", name: "" };
    expect(await methods()).toEqual([{ ...method, enforced: false, enrolled: false }]);
    await world.call("update", "identity/mfa/login-enforcement/all", {
      mfa_method_ids: [id],
      auth_method_types: "userpass",
    });
    expect(await methods()).toEqual([{ ...method, enforced: true, enrolled: false }]);
    await world.call("update", "identity/mfa/method/totp/admin-generate", { method_id: id, entity_id: entity });
    expect(await methods()).toEqual([{ ...method, enforced: true, enrolled: true }]);
  });
});
