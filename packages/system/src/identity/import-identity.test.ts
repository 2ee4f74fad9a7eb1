import { describe, expect, it } from "vitest";
import { identityScene } from "../testing/scenes/identities.ts";
import { authOf } from "../testing/test-node.ts";

const ID = "0f6a82bc-9afb-a2d8-96e7-d14860383bca.AGaYcZ";

describe("identity/import", () => {
  it.each(["entity", "group"])("creates one %s with a given ID", async (kind) => {
    const world = await identityScene();
    const create = (body: Record<string, string>) => world.write(`identity/import/${kind}`, body);
    await create({ id: ID, name: "Ada" });
    expect(await world.read(`identity/${kind}/name/ada`)).toMatchObject({ id: ID, name: "Ada" });
    await expect(create({ id: ID, name: "other" })).rejects.toThrow("has this ID");
    await expect(create({ id: ID.replace("0", "1"), name: "ada" })).rejects.toThrow("already in use");
    await expect(create({ id: "a/b", name: "other" })).rejects.toThrow("must be a UUID");
  });

  it("does not hand the members of a deleted group, or the tokens of a merged entity, to a new one", async () => {
    const world = await identityScene();
    const [alice, bob] = [(await world.logInAs("alice")).entityId, (await world.write("identity/entity", {}))?.["id"]];
    const group = await world.write("identity/group", { name: "old", member_entity_ids: [alice] });
    await world.data("delete", "identity/group/name/old");
    await expect(world.write("identity/import/group", { id: group?.["id"], name: "new" })).rejects.toThrow(
      "in the trash",
    );
    await world.write("identity/entity/merge", { from_entity_ids: [alice], to_entity_id: bob });
    await expect(world.write("identity/import/entity", { id: alice, name: "new" })).rejects.toThrow("merged");
  });

  it.each([
    ["", ["update"], false],
    ["team/", ["update", "sudo"], false],
    ["", ["update", "sudo"], true],
  ])("is open to a token of the namespace %j with %j: %s", async (namespace, capabilities, isOpen) => {
    const world = await identityScene();
    await world.write("sys/namespaces/team", {});
    const policy = `path "*" { capabilities = ${JSON.stringify(capabilities)} }`;
    await world.write(`${namespace}sys/policies/acl/all`, { policy });
    const created = await world.node.call("update", `${namespace}auth/token/create`, {
      body: { policies: ["all"] },
    });
    for (const kind of ["entity", "group"]) {
      const code = await world.other.code("update", `team/identity/import/${kind}`, {
        token: authOf(created).token,
        body: {
          id: ID,
          name: "a",
        },
      });
      expect(code).toMatch(isOpen ? /^ok/ : /permission_denied/);
    }
  });
});
