import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene } from "../testing/scenes/approvals.ts";

const USER = "auth/userpass/users/eve";
const body = { password: "known to eve" };

let cluster: MemoryCluster;
let alias: { id: string; mount_accessor: string };

const entity = (name = "eve") => `identity/entity/id/${cluster.id(name)}`;
const aliasOf = async (name: string) => (await cluster.read<{ aliases: [typeof alias] }>(entity(name))).aliases[0];
const logIn = () => cluster.node.call("update", "auth/userpass/login/Eve", { token: null, body });
const deleteEntity = () => cluster.call("delete", entity());

async function withNewUser<T>(readmit: () => Promise<T>): Promise<T> {
  await expect(readmit()).rejects.toThrow("delete it first");
  await expect(logIn()).rejects.toThrow("permission denied");
  await cluster.call("delete", USER);
  const result = await readmit();
  await cluster.write(USER, body);
  return result;
}

beforeEach(async () => {
  cluster = await approvalScene();
  await cluster.write(`${USER}/password`, body);
  alias = await aliasOf("eve");
});
afterEach(() => cluster.close());

describe("the login of an offboarded person", () => {
  beforeEach(async () => void (await cluster.write("sys/offboard/eve", {})));

  it.each(
    Object.entries({
      "the entity is deleted": deleteEntity,
      "a batch deletes the entity": () =>
        cluster.write("identity/entity/batch-delete", { entity_ids: [cluster.id("eve")] }),
      "the alias is deleted": () => cluster.call("delete", `identity/entity-alias/id/${alias.id}`),
      "the alias is renamed": () => cluster.write(`identity/entity-alias/id/${alias.id}`, { name: "former" }),
      "the entity loses its metadata and is deleted": () =>
        cluster.write(entity(), { metadata: { left: "May" } }).then(deleteEntity),
      "a merge drops the alias": async () => {
        await cluster.write(entity("ann"), { disabled: true });
        await cluster.write("identity/entity/merge", {
          from_entity_ids: [cluster.id("eve")],
          to_entity_id: cluster.id("ann"),
          conflicting_alias_ids_to_keep: [(await aliasOf("ann")).id],
          force: true,
        });
      },
    }),
  )("stays refused after %s, until an alias readmits the name", async (_what, detach) => {
    await detach();
    await expect(logIn()).rejects.toThrow("this name was offboarded");
    const again = { name: "Eve", mount_accessor: alias.mount_accessor };
    await expect(cluster.write("identity/entity-alias", again)).rejects.toThrow("readmit=true");
    const { id } = await withNewUser(() =>
      cluster.write<{ id: string }>("identity/entity-alias", { ...again, readmit: true }),
    );
    await logIn();
    await cluster.call("delete", `identity/entity-alias/id/${id}`);
    await logIn();
  });

  it("does not move to an enabled entity without readmit", async () => {
    const { id } = await cluster.write("identity/entity", { name: "another" });
    const move = (more = {}) => cluster.write(`identity/entity-alias/id/${alias.id}`, { canonical_id: id, ...more });
    await expect(move()).rejects.toThrow("readmit=true");
    await expect(logIn()).rejects.toThrow("permission denied");
    await withNewUser(() => move({ readmit: true }));
    await logIn();
  });

  it("does not become the name of another alias without readmit", async () => {
    await deleteEntity();
    const path = `identity/entity-alias/id/${(await aliasOf("ann")).id}`;
    await expect(cluster.write(path, { name: "eve" })).rejects.toThrow("readmit=true");
  });

  it("does not hinder readmit for a user who has never left", async () => {
    await cluster.write("auth/userpass/users/new", body);
    const wish = { name: "new", mount_accessor: alias.mount_accessor, readmit: true };
    expect(await cluster.write("identity/entity-alias", wish)).toHaveProperty("canonical_id");
  });

  it("is not readmitted while its alias stays with the disabled entity", async () => {
    const wish = { name: "eve", mount_accessor: alias.mount_accessor, readmit: true };
    await expect(cluster.write("identity/entity-alias", wish)).rejects.toThrow(`delete the alias ${alias.id}`);
  });

  it("is named by the deletion", async () => {
    expect(await deleteEntity()).toMatchObject({
      warnings: [expect.stringContaining("eve was offboarded, and cannot")],
    });
    expect(await cluster.call("delete", entity("ann"))).not.toHaveProperty("warnings.0");
  });

  it("is not listed by who-can after the deletion", async () => {
    await cluster.policy("bank", { "secret/data/bank": "read" });
    for (const name of ["eve", "ann"]) await cluster.write(`auth/userpass/users/${name}`, { token_policies: "bank" });
    await deleteEntity();
    const found = JSON.stringify(
      await cluster.write("sys/policies/who-can", { path: "secret/data/bank", operation: "read" }),
    );
    expect(found).toContain("users/ann");
    expect(found).not.toContain("users/eve");
  });

  it("is free for a namesake if the user was deleted before the entity", async () => {
    await cluster.call("delete", USER);
    expect(await deleteEntity()).not.toHaveProperty("warnings.0");
    await cluster.write(USER, body);
    await logIn();
  });

  it("has no mark once its entity is enabled, so a later disabling is no offboarding", async () => {
    await cluster.write(entity(), { disabled: false });
    expect(await cluster.read(entity())).not.toHaveProperty("metadata.strongroom_offboarded");
    await cluster.write(entity(), { disabled: true });
    await deleteEntity();
    await expect(logIn()).resolves.toBeDefined();
  });

  it("works after the entity was enabled and then deleted", async () => {
    await cluster.write(entity(), { disabled: false });
    await deleteEntity();
    await expect(logIn()).resolves.toBeDefined();
  });
});

it.each(["a/../b/", "x".repeat(500), "Eve Q."])(
  "deletes a disabled entity whose alias names no user (%#)",
  async (name) => {
    await cluster.write(`identity/entity-alias/id/${alias.id}`, { name });
    await cluster.write(entity(), { disabled: true });
    expect(await deleteEntity()).toMatchObject({ kind: "empty" });
  },
);

it("lets a login work after the deletion of an entity that was only disabled, as Vault does", async () => {
  await cluster.write(entity(), { disabled: true });
  await deleteEntity();
  await expect(logIn()).resolves.toBeDefined();
});
