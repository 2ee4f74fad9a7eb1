import { describe, expect, it } from "vitest";
import { addTenant, tenantScene } from "../testing/scenes/tenants.ts";

describe("an alias", () => {
  it("keeps the external_id and issuer that it was created with", async () => {
    const world = await tenantScene();
    await addTenant(world, "");
    const { accessor: mount_accessor } = await world.read("sys/auth/userpass");
    const external = { external_id: "u-1", issuer: "https://idp.test" };
    const { id } = await world.write("identity/entity-alias", { name: "ada", mount_accessor, ...external });
    const path = `identity/entity-alias/id/${String(id)}`;
    await world.write(path, { ...external, custom_metadata: { a: "b" } });
    expect(await world.other.code("update", path, { body: { issuer: "other" } })).toContain("issuer cannot change");
    expect(await world.read(path)).toMatchObject(external);
  });

  it("keeps its capitals with keep_case until it is renamed, and is found by its name in any case", async () => {
    const world = await tenantScene();
    await addTenant(world, "");
    const { accessor: mount_accessor } = await world.read("sys/auth/userpass");
    const { id } = await world.write("identity/entity-alias", { name: "Ada", mount_accessor, keep_case: true });
    const path = `identity/entity-alias/id/${String(id)}`;
    await world.write(path, { name: "Ada", custom_metadata: { a: "b" } });
    expect(await world.write("identity/entity-alias", { name: "ADA", mount_accessor })).toMatchObject({ id });
    expect(await world.read(path)).toMatchObject({ name: "Ada" });
    await world.write(path, { name: "Eve" });
    expect(await world.read(path)).toMatchObject({ name: "eve" });
  });
});

describe("a write of an entity by its name", () => {
  it("is refused with the ID of another one", async () => {
    const world = await tenantScene();
    const { id } = await world.write("identity/entity/name/ada");
    await world.write("identity/entity/name/bob");
    const write = (name: string) => world.other.code("update", `identity/entity/name/${name}`, { body: { id } });
    expect(await write("ada")).toBe("ok");
    for (const name of ["bob", "new"]) expect(await write(name)).toContain("id is not that of the entity");
  });
});
