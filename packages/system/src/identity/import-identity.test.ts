import { describe, expect, it } from "vitest";
import { IdentityWorld } from "../testing/identity-world.ts";
import { authOf } from "../testing/test-node.ts";

const ID = "0f6a82bc-9afb-a2d8-96e7-d14860383bca.AGaYcZ";

describe("identity/import", () => {
  it.each(["entity", "group"])("creates one %s with a given ID", async (kind) => {
    const world = await IdentityWorld.open();
    const create = (body: Record<string, string>) => world.call("update", `identity/import/${kind}`, body);
    await create({ id: ID, name: "Ada" });
    expect(await world.call("read", `identity/${kind}/name/ada`)).toMatchObject({ id: ID, name: "Ada" });
    await expect(create({ id: ID, name: "other" })).rejects.toThrow("has this ID");
    await expect(create({ id: ID.replace("0", "1"), name: "ada" })).rejects.toThrow("already in use");
    await expect(create({ id: "a/b", name: "other" })).rejects.toThrow("must be a UUID");
  });

  it("does not hand the members of a deleted group, or the tokens of a merged entity, to a new one", async () => {
    const world = await IdentityWorld.open();
    const [alice, bob] = [
      (await world.login("alice")).entityId,
      (await world.call("update", "identity/entity", {}))?.["id"],
    ];
    const group = await world.call("update", "identity/group", { name: "old", member_entity_ids: [alice] });
    await world.call("delete", "identity/group/name/old");
    await expect(world.call("update", "identity/import/group", { id: group?.["id"], name: "new" })).rejects.toThrow(
      "still being deleted",
    );
    await world.call("update", "identity/entity/merge", { from_entity_ids: [alice], to_entity_id: bob });
    await expect(world.call("update", "identity/import/entity", { id: alice, name: "new" })).rejects.toThrow("merged");
  });

  it.each([
    ["", ["update"], false],
    ["team/", ["update", "sudo"], false],
    ["", ["update", "sudo"], true],
  ])("is open to a token of the namespace %j with %j: %s", async (namespace, capabilities, isOpen) => {
    const world = await IdentityWorld.open();
    await world.call("update", "sys/namespaces/team", {});
    const policy = `path "*" { capabilities = ${JSON.stringify(capabilities)} }`;
    await world.call("update", `${namespace}sys/policies/acl/all`, { policy });
    const created = await world.nodes[0].call("update", `${namespace}auth/token/create`, {
      body: { policies: ["all"] },
    });
    for (const kind of ["entity", "group"]) {
      const code = await world.code("update", `team/identity/import/${kind}`, authOf(created).token, {
        id: ID,
        name: "a",
      });
      expect(code).toMatch(isOpen ? /^ok/ : /permission_denied/);
    }
  });
});
