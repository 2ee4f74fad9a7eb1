/** The restore of a policy or a mount shows who gains. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { trashScene } from "../testing/scenes/trash.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await trashScene();
  await world.policy("dev", { "secret/data/db": "read" });
  const { id } = await world.person("ann");
  await world.write("identity/group/name/devs", { member_entity_ids: [id], policies: ["dev"] });
  await world.write("sys/auth/approle", { type: "approle" });
  await world.write("auth/approle/role/ci", { token_policies: "dev" });
  await world.write("sys/shares/secret/app/viewer:policy:dev");
  await world.write("sys/shares/secret/editor:group:devs");
});
afterEach(() => world.close());

const EXPECTED = {
  "sys/policies/acl/dev": [
    "1 token: policy dev",
    "entity ann: policy dev",
    "group devs: policy dev",
    "holders of dev: viewer of secret/app/",
    "role auth/approle/role/ci: policy dev",
    "role auth/userpass/users/ann: policy dev",
  ],
  "sys/auth/approle": ["logins of auth/approle/role/ci: policy dev"],
  "sys/mounts/secret": ["group devs: editor of secret/", "policy dev: viewer of secret/app/"],
};

describe.each(Object.entries(EXPECTED))("the restore of %s", (path, expected) => {
  it("shows who gains, in its plan too", async () => {
    await world.call("delete", path);
    for (const send of ["read", "write"] as const) {
      const { gains } = (await world[send](`sys/trash/restore/${path}`)) as { gains: { who: string; what: string }[] };
      expect(gains.map(({ who, what }) => `${who}: ${what}`).sort()).toEqual(expected);
    }
  });

  it("names nobody to a client that could not find them itself", async () => {
    const token = await world.token("restorer", { [path]: "create update sudo" });
    await world.call("delete", path);
    expect(await world.call("update", `sys/trash/restore/${path}`, { token })).toMatchObject({
      data: { gains: [] },
      warnings: expect.arrayContaining([expect.stringContaining("Others may gain too")]),
    });
  });
});

it("lists a hundred gains, and counts the others", async () => {
  await world.write("auth/approle/role/ci", { token_policies: Array.from({ length: 103 }, (_, at) => `p${at}`) });
  await world.call("delete", "sys/auth/approle");
  expect(await world.call("update", "sys/trash/restore/sys/auth/approle")).toMatchObject({
    data: { gains: { length: 100 } },
    warnings: expect.arrayContaining(["3 further gains are not listed."]),
  });
});

it("refuses another path for a mount whose shares a policy restricts at the old one", async () => {
  await world.policy("limits", { "secret/data/app/prod": "deny" });
  await world.write("identity/group/name/devs", { policies: ["limits"] });
  await world.call("delete", "sys/mounts/secret");
  await expect(world.write("sys/trash/restore/sys/mounts/secret", { to: "old" })).rejects.toThrow("restrict shared");
});
