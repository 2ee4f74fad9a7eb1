import { describe, expect, it } from "vitest";
import { address, confirm, fill, menu, press, rows, sees, shows, text } from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site();
const paths = () => rows("Trash")().map((row) => row.split(" | ")[0]);

describe("a deletion", () => {
  it("says how long the trash keeps it, and is undone from the next page", async () => {
    await site.fill({ "sys/mounts/keys": { type: "transit" }, "keys/keys/cards": {} });
    await site.open("engines/keys/");
    await press("All operations");
    await press("Disable");
    await sees("The trash keeps it for 7 days.");
    await fill({ "Type keys to confirm": "keys" });
    await confirm("Disable");
    await shows(address, "engines");
    await press("Undo");
    await sees("Restored sys/mounts/keys.");
    expect(await site.read("keys/keys/cards")).toMatchObject({ name: "cards" });
  });

  it("of a version is undone too", async () => {
    await site.put("versioned", { n: 1 });
    await site.open("secrets/secret/versioned?view=versions");
    await press("Delete", "Version 1");
    await confirm("Delete");
    await press("Undo");
    await sees("Undeleted version 1 of secret/versioned.");
    expect(await site.get("versioned")).toEqual({ n: 1 });
  });

  it("offers no undo to a token that may not create the object", async () => {
    await site.put("narrow", { n: 1 });
    await site.open(
      "secrets/secret/narrow?view=versions",
      await site.token("deleter", { "secret/*": "read list delete" }),
    );
    await press("Delete all");
    await fill({ "Type narrow to confirm": "narrow" });
    await confirm("Delete all");
    await shows(address, "secrets/secret/");
    expect(text()).not.toContain("Undo");
  });
});

describe("the deletion of a folder", () => {
  it("ends its shares, which that of its last secret only names", async () => {
    const ann = await site.person("ann");
    await site.put("shop/db", { n: 1 });
    await site.write("sys/shares/secret/shop/viewer:ann");
    await site.open("secrets/secret/shop/db?view=versions");
    await press("Delete all");
    await sees("It is the last secret of secret/shop/, which stays shared with");
    await site.open("secrets/secret/shop/");
    await press("Delete folder");
    await sees("This deletes 1 secret: secret/shop/db.", "It ends the share of secret/shop/");
    await fill({ "Type shop to confirm": "shop" });
    await confirm("Delete");
    await site.put("shop/later", { n: 2 });
    expect(await site.code("read", "secret/data/shop/later", { token: ann.token })).toMatch(/^permission_denied/);
    await press("Undo");
    await expect.poll(() => site.get("shop/db")).toEqual({ n: 1 });
  });
});

describe("the page of the trash", () => {
  it("shows who gains before a restore, and purges only with sudo", async () => {
    const bob = await site.person("bob");
    await site.write("identity/group/name/devs", { member_entity_ids: [bob.id], policies: ["dev"] });
    await site.put("leaked");
    for (const path of ["identity/group/name/devs", "secret/metadata/leaked"]) await site.call("delete", path);
    await site.open("trash", await site.token("groups", { "identity/group/*": "update delete" }));
    await shows(paths, ["identity/group/name/devs"]);
    expect([menu().includes("Trash"), text().includes("Purge")]).toEqual([true, false]);
    await press("Restore");
    await sees("Access for bob: policy dev.");
    await confirm("Restore");
    await sees("Restored identity/group/name/devs.", "There is nothing to restore");
    await site.open("trash");
    await press("Purge", "secret/metadata/leaked");
    await fill({ "Type leaked to confirm": "leaked" });
    await confirm("Purge");
    await expect.poll(paths).not.toContain("secret/metadata/leaked");
  });

  it("restores a mount at another path if its own is in use", async () => {
    await site.fill({ "sys/mounts/old": { type: "kv" }, "old/a": { n: 1 } });
    await site.call("delete", "sys/mounts/old");
    await site.write("sys/mounts/old", { type: "kv" });
    await site.open("trash");
    await press("Restore", "sys/mounts/old");
    await sees("a restore never overwrites");
    await fill({ "Another path": "older" });
    await confirm("Restore");
    expect(await site.read("older/a")).toEqual({ n: 1 });
  });
});
