/** Between two imports, the source gives the name of a copied identity to a new one, and lists the new one first. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { has, MemoryServer } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
const imported = (...flags: string[]) => to.report(["import", ...flags], { other: from, typed: old.share });

beforeEach(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.write("sys/auth/site", { type: "jwt" });
  await old.storeMounts();
});
afterEach(() => Promise.all([from.close(), to.close()]));

/** Creates an identity at the source, where it is then the first of its kind. Returns its ID. */
async function create(kind: string, body: object): Promise<string> {
  const id = String((await from.write(`identity/${kind}`, { ...body }))["id"]);
  from.amend(`list identity/${kind}/id`, ({ keys }) => ({ keys: [...new Set([id, ...(keys as string[])])] }));
  return id;
}

/** Creates an entity or a group that has the alias `app` at `auth/site/`. Returns the ID of the alias. */
async function createWithAlias(kind: string, name: string): Promise<string> {
  const canonical_id = await create(kind, { name, ...(kind === "group" && { type: "external" }) });
  return create(`${kind}-alias`, { name: "app", canonical_id, mount_accessor: await from.accessor("site") });
}

async function rename(kind: string, alias: string, name: string): Promise<void> {
  const { canonical_id, mount_accessor } = await from.read(`identity/${kind}-alias/id/${alias}`);
  await from.write(`identity/${kind}-alias/id/${alias}`, { name, canonical_id, mount_accessor });
}

/** Returns the name of the entity or group that an alias leads to at the destination. */
async function ownerOf(kind: string, mount: string, alias_name: string): Promise<unknown> {
  const alias = { alias_name, alias_mount_accessor: await to.accessor(mount) };
  return (await to.write(`identity/lookup/${kind}`, alias))?.["name"];
}

describe.each(["entity", "group"])("a new %s", (kind) => {
  it("gets the name of a renamed one only with -replace, and never its copy", async () => {
    const first = await create(kind, { name: "web", policies: ["first"] });
    await imported();
    const { id } = await to.read(`identity/${kind}/name/web`);
    await from.write(`identity/${kind}/id/${first}`, { name: "former" });
    const second = await create(kind, { name: "web", policies: ["second"] });

    const failure = { [`identity/${kind}/id/${second} (web)`]: has("-replace") };
    expect(await imported("-plan")).toHaveProperty("will_fail", failure);
    expect(await imported()).toHaveProperty("failed", failure);
    expect(await to.read(`identity/${kind}/name/web`)).toMatchObject({ id, policies: ["first"] });

    expect(await imported("-plan", "-replace")).toHaveProperty("will_fail", {});
    expect(await imported("-replace")).toHaveProperty("code", 0);
    expect(await to.read(`identity/${kind}/name/former`)).toMatchObject({ id, policies: ["first"] });
    expect(await to.read(`identity/${kind}/name/web`)).toMatchObject({ policies: ["second"] });
  });

  describe.each(["-replace", "-complete"])("with %s", (flag) => {
    it("gets the alias whose name another has given up", async () => {
      const alias = await createWithAlias(kind, "first");
      await imported(flag);
      await rename(kind, alias, "former");
      await createWithAlias(kind, "second");

      expect(await imported(flag)).toHaveProperty("code", 0);
      expect([await ownerOf(kind, "site", "former"), await ownerOf(kind, "site", "app")]).toEqual(["first", "second"]);
    });

    it("gets an alias of its own after an import has found both under one name", async () => {
      const alias = await createWithAlias(kind, "first");
      await imported(flag);
      await rename(kind, alias, "former");
      await createWithAlias(kind, "second");
      from.amend(`read identity/${kind}-alias/id/${alias}`, (data) => ({ ...data, name: "app" }));
      await imported(flag);
      from.answers.delete(`read identity/${kind}-alias/id/${alias}`);

      expect(await imported(flag)).toHaveProperty("code", 0);
      expect([await ownerOf(kind, "site", "former"), await ownerOf(kind, "site", "app")]).toEqual(["first", "second"]);
    });

    it("gets its alias at a path that another auth method has left", async () => {
      await createWithAlias(kind, "first");
      await imported(flag);
      await from.write("sys/remount", { from: "auth/site", to: "auth/moved" });
      await from.write("sys/auth/site", { type: "jwt" });
      await old.storeMounts();
      await createWithAlias(kind, "second");

      expect(await imported(flag)).toHaveProperty("code", 0);
      expect([await ownerOf(kind, "moved", "app"), await ownerOf(kind, "site", "app")]).toEqual(["first", "second"]);
    });
  });
});
