import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  field,
  fill,
  key,
  notices,
  press,
  rows,
  sees,
  shows,
  text,
} from "./page.ts";
import { Site } from "./site.ts";
import { window } from "./window.ts";

const put = (name: string, data: object) => site.write(`secret/data/${name}`, { data });
const valuesOf = async (name: string) => (await site.read(`secret/data/${name}`))?.["data"];

const site: Site = new Site(async () => {
  await site.write("sys/mounts/plain", { type: "kv" });
  await put("shop/dev/db", { user: "shop", password: "one", debug: "" });
  await put("shop/prod/db", { user: "shop", password: "two" });
  await put("shop/dev/mail", { key: "k" });
  await put("shop/prod/mail", { key: "k" });
  await put("shop/dev/new", { key: "k" });
  await site.write("secret/delete/shop/prod/mail", { versions: [1] });
  await put("shop/readme", { text: "hello" });
});

describe("a folder", () => {
  it("lists its names, filters them, and searches its subfolders", async () => {
    await site.open("secrets");
    await press("secret/ Key-value, with versions");
    await press("shop/");
    await shows(rows("Secrets"), ["dev/", "prod/", "readme"]);
    await shows(rows("Folders"), ["secret", "shop", "dev", "prod"]);
    expect(actions()).toEqual([
      "Compare",
      "History",
      "Share",
      "Rename",
      "Copy or move",
      "Delete folder",
      "Import .env",
      "Create secret",
    ]);
    expect(commands()).toEqual(["kv list secret/shop/"]);
    await fill({ "Filter by name": "RE" });
    await shows(rows("Secrets"), ["readme"]);
    await sees("1 entry");
    await fill({ "Filter by name": "db" });
    await sees("No name matches the filter");
    await fill({ "Search subfolders": true });
    await shows(rows("Secrets"), ["dev/db", "prod/db"]);
    expect(commands()).toEqual(["scan secret/metadata/shop/"]);
    await press("Folders in shop/");
    await shows(rows("Folders"), ["secret", "shop"]);
  });

  it("marks a deleted secret, which the search puts last and whose name stays taken", async () => {
    for (const name of ["pay", "pay-gone", "payments"]) await put(`marks/${name}`, { a: "1" });
    await site.write("secret/delete/marks/pay", { versions: [1] });
    await site.write("secret/destroy/marks/pay-gone", { versions: [1] });
    const marked = ["pay deleted", "pay-gone deleted", "payments"];
    await site.open("secrets/secret/marks/");
    await shows(rows("Secrets"), marked);
    await site.open("secrets/secret/marks/", await site.tokenWith({ "secret/+/marks/*": "read list create" }));
    await fill({ "Search subfolders": true, "Filter by name": "pay-" });
    await shows(rows("Secrets"), ["pay-gone deleted"]);
    await key("/");
    await fill({ "Name to find": "pay" });
    await shows(
      rows("Results"),
      ["payments", "pay deleted", "pay-gone deleted"].map((row) => `secret/marks/${row}`),
    );
    for (const token of [site.node.rootToken, await site.tokenWith({ "secret/data/marks/*": "read create" })]) {
      await site.open("secrets/secret/marks/payments", token);
      await press(token === site.node.rootToken ? "Copy or move" : "Copy to");
      await fill({ "New name": "marks/pay" });
      await press("Copy secret");
      await sees("marks/pay exists already", "its newest version is deleted. To free the name");
    }
  });

  it("opens without its last slash, and shows a secret that another client adds", async () => {
    await put("live/first", { a: "1" });
    await site.open("secrets/secret/live");
    await shows(rows("Secrets"), ["first"]);
    expect(address()).toBe("secrets/secret/live/");
    // The watch may begin after any one write.
    await shows(async () => {
      await put("live/second", { a: "1" });
      return rows("Secrets")();
    }, ["first", "second"]);
  });

  it("shows a token that may not list the names in its rules", async () => {
    const token = await site.tokenWith({ "secret/data/shop/readme": "read", "secret/data/shop/dev/*": "read" });
    await site.open("secrets/secret/shop/", token);
    await shows(rows("Secrets"), ["dev/", "readme"]);
    await sees("may not list this folder. That needs list on secret/metadata/shop/. The page shows the names");
    expect(actions()).toEqual(["Compare"]);
    await press("dev/");
    await fill({ "Open a path below secret/shop/dev/": "/db" });
    expect(text()).not.toContain("The page shows the names");
    await press("Open");
    await sees("Version 1");
    expect(address()).toBe("secrets/secret/shop/dev/db");
    expect(actions()).toEqual(["Use in a program"]);
  });

  it("says that it is empty, or that no engine is there", async () => {
    await site.open("secrets/plain/");
    await sees("This folder is empty");
    await site.open("secrets/nowhere/");
    await sees("No key-value engine at nowhere/");
  });
});

describe("a comparison", () => {
  it("tells equal, different, missing and deleted values apart", async () => {
    await site.open("secrets/secret/shop/?view=compare");
    await fill({ "Promote from": "dev/", To: "prod/" });
    const db = "db | exists secret/shop/dev/db | exists secret/shop/prod/db";
    await shows(rows("Comparison"), [
      db,
      "debug | value A, empty | missing Add",
      "password | value A | value B Replace",
      "user | equal | equal",
      "mail | exists secret/shop/dev/mail | deleted",
      "key | value A | deleted the secret is deleted: restore it first",
      "new | exists secret/shop/dev/new | missing",
      "key | value A | missing Add",
    ]);
    await sees("Keys: 3 missing somewhere, 1 different, 1 equal.", "Secret and key dev/ prod/");
    expect(notices()).toEqual([]);
    await press("Different");
    await shows(rows("Comparison"), [db, "password | value A | value B Replace"]);
    await press("Equal");
    await shows(rows("Comparison"), [db, "user | equal | equal"]);
    await fill({ "Filter by secret or key": "mail" });
    await sees("No row matches the filter");
  });

  it("shows only the keys where the token may read no more", async () => {
    const token = await site.tokenWith({
      "secret/data/shop/dev/*": "read",
      "secret/metadata/shop/dev/*": "list",
      "secret/subkeys/shop/prod/db": "read",
      "secret/subkeys/shop/prod/mail": "read",
    });
    await site.open("secrets/secret/shop/?view=compare", token);
    await shows(rows("Comparison"), [
      "db | exists secret/shop/dev/db | exists secret/shop/prod/db",
      "debug | value A, empty | missing",
      "password | value A | not readable",
      "user | value A | not readable",
      "mail | exists secret/shop/dev/mail | deleted",
      "key | value A | deleted",
      "new | exists secret/shop/dev/new | not readable",
      "key | value A | not readable",
    ]);
    await sees("2 missing somewhere, 0 different, 0 equal, 3 not readable everywhere.");
    expect(notices()).toEqual(["Your token may not list all of secret/shop/prod/, so there may be more secrets."]);
  });

  it("takes the paths that the user chooses, also single secrets", async () => {
    await site.open("secrets/secret/shop/?view=compare");
    await press("Remove secret/shop/dev/");
    await sees("Choose two or more folders");
    const add = async (path: string) => {
      await fill({ "Another folder or secret": path });
      await press("Add");
    };
    await add("nowhere");
    await shows(notices, ["Your token can use no key-value engine at nowhere/."]);
    await press("Remove secret/shop/prod/");
    await shows(rows("Compared paths"), []);
    await add("secret/shop/dev/mail");
    await add("secret/shop/dev/new");
    await shows(rows("Comparison"), [
      "Secret | exists secret/shop/dev/mail | exists secret/shop/dev/new",
      "key | equal | equal",
    ]);
    await add("plain/");
    await shows(notices, ["Compare folders with folders, or secrets with secrets."]);
  });
});

describe("a copy or a move", () => {
  it("leaves out a secret whose newest version is deleted, if only the newest values go along", async () => {
    await site.open("secrets/secret/shop/prod/");
    await press("Copy or move");
    await fill({ "To engine": "plain/", "New name": "copy" });
    await shows(notices, [
      "Only the newest values go along. An engine without versions keeps no more. No secret is replaced.",
    ]);
    expect(commands()).toEqual([]);
    await confirm("Copy folder");
    await shows(notices, [
      "Copied 1 secret from secret/shop/prod/. Left out 1 secret whose newest version is deleted.",
    ]);
    expect(await site.read("plain/copy/db")).toEqual({ user: "shop", password: "two" });
    expect(await site.read("plain/copy/mail")).toBeUndefined();
  });

  it("replaces no secret, and offers no move in an engine without versions", async () => {
    for (const name of ["a", "b"]) await site.write(`plain/old/${name}`, { from: "old" });
    await put("copied/a", { from: "there" });
    await site.open("secrets/plain/old/");
    await press("Copy to");
    await fill({ "To engine": "secret/", "New name": "copied/" });
    await sees("To move secrets, first enable versions in plain/.");
    await press("Copy folder");
    await sees("Secret/copied/a exists already, so nothing was changed.");
    await fill({ "Leave out secrets that exist there": true });
    await confirm("Copy folder");
    await shows(notices, ["Copied 1 secret from plain/old/. Left out 1 secret that the destination already had."]);
    expect([await valuesOf("copied/a"), await valuesOf("copied/b")]).toEqual([{ from: "there" }, { from: "old" }]);
    expect(await site.read("plain/old/b")).toEqual({ from: "old" });
  });

  it("keeps the approver of the secrets that a move has skipped", async () => {
    await site.person("kim");
    for (const each of ["a", "b"]) await put(`partly/${each}`, { from: "old" });
    await put("taken/a", { from: "there" });
    await site.write("sys/shares/secret/partly/viewer:person:kim", {});
    await site.write("sys/protections/secret/partly", { approvers: ["kim"], direct: ["policy:root"] });
    await site.open("secrets/secret/partly/");
    await press("Copy or move");
    await press("Move");
    await fill({ "New name": "taken/", "Leave out secrets that exist there": true });
    await press("Move folder");
    await fill({ "Shares and approvers": "Move anyway, and take them along" });
    await confirm("Move folder");
    await sees("Left out 1 secret");
    const rolesAt = async (folder: string) =>
      new Set(JSON.stringify(await site.call("list", `sys/shares/secret/${folder}/`)).match(/approver|viewer/g));
    expect(await rolesAt("partly")).toEqual(new Set(["approver"]));
    expect(await rolesAt("taken")).toEqual(new Set(["approver", "viewer"]));
  });

  it("takes all versions along, and says what the destination does not keep", async () => {
    await site.write("sys/mounts/short", { type: "kv-v2" });
    await site.write("short/config", { max_versions: 2, delete_version_after: "48h" });
    for (const round of ["1", "2"]) await put("whole/db", { round });
    await site.open("secrets/secret/whole/db");
    await press("Copy or move");
    await press("Copy secret");
    await sees("The destination is the secret itself.");
    await press("Move");
    await fill({ "To engine": "short/", "New name": "in/" });
    await sees("automatically after 2 days.");
    await sees("All versions and the metadata go along", "The move happens whole or not at all.");
    expect(commands()).toEqual(["kv move secret/whole/db short/in/db"]);
    await confirm("Move secret");
    await sees("Moved the secret from secret/whole/db.");
    expect(await site.read("short/data/in/db")).toMatchObject({ data: { round: "2" }, metadata: { version: 2 } });
    expect(await site.read("secret/metadata/whole/db")).toBeUndefined();
  });

  it("leaves no versions behind, and moves under a running program only on request", async () => {
    await put("used/db", { a: "1" });
    const secrets = [{ path: "secret/data/used/db", version: 1 }];
    await site.write("sys/consumer-reports", { host: "web-1", instance: "shop", secrets });
    await site.open("secrets/secret/used/db");
    await press("Copy or move");
    await press("Move");
    await fill({ "To engine": "plain/" });
    await sees("An engine without versions cannot keep them.");
    await fill({ "To engine": "secret/", "New name": "used/new" });
    await press("Move secret");
    await sees("1 running program uses secret/used/db: web-1/shop.");
    await fill({ "Move anyway, although the old path is in use": true });
    await shows(commands, ["kv move -force secret/used/db secret/used/new"]);
    await confirm("Move secret");
    expect(await valuesOf("used/new")).toEqual({ a: "1" });
  });

  it("says beforehand that the destination keeps a single version for one day", async () => {
    await site.fill({
      "sys/mounts/tight": { type: "kv-v2" },
      "tight/config": { max_versions: 1, delete_version_after: "24h" },
    });
    await site.open("secrets/secret/shop/readme");
    await press("Copy or move");
    await fill({ "To engine": "tight/" });
    await expect.poll(text).toMatch(/automatically after 1 day\..* keeps only 1 version,/);
  });

  it("is only a copy of the newest values for a token that may read and create", async () => {
    const token = await site.tokenWith({ "secret/data/shop/readme": "read", "secret/data/mine/*": "create" });
    await site.open("secrets/secret/shop/readme", token);
    await press("Copy to");
    await fill({ "New name": "theirs/readme" });
    await sees("The versions would need update on secret/copy/shop/readme, and create on metadata/.");
    await press("Copy secret");
    await sees("Your token may not create secret/theirs/readme.");
    await fill({ "New name": "mine/readme" });
    await confirm("Copy secret");
    expect(await valuesOf("mine/readme")).toEqual({ text: "hello" });
  });
});

describe("an import", () => {
  it("makes one secret of a file, and refuses a text that is none", async () => {
    await site.open("secrets/secret/imports/?view=import");
    await fill({ "Lines of the file": "{}" });
    await shows(notices, ["The file has no variables."]);
    await fill({ "Lines of the file": 'A=1\nB="two words"\n', Name: "app" });
    await sees("Found 2 variables.");
    await press("Review changes");
    await confirm("Save");
    await shows(address, "secrets/secret/imports/app");
    expect(await valuesOf("imports/app")).toEqual({ A: "1", B: "two words" });
  });

  it("warns of a line break in a path, and of the names that run changes or refuses", async () => {
    await site.open("secrets/secret/imports/?view=import");
    await fill({ "Lines of the file": 'DIR="C:\\nodejs"\ndb.url=a\nNODE_OPTIONS=b\nx-y=c\nx_y=d\nENV=production' });
    await sees(
      "line 1: the value of DIR has \\n, which is read as a line break",
      "run passes db.url as db_url.",
      "run refuses NODE_OPTIONS unless",
      "run refuses x-y and x_y together",
    );
    expect(text()).not.toContain("refuses ENV");
  });

  it.each([
    [false, { A: "1", B: "3" }],
    [true, { B: "3" }],
  ])("into a secret removes its other keys only on request: %s", async (removes, expected) => {
    await put("imports/merged", { A: "1", B: "2" });
    await site.open("secrets/secret/imports/merged?view=import");
    await fill({ "Lines of the file": "B=3", ...(removes && { "Remove the keys that the file lacks": true }) });
    await press("Review changes");
    await confirm("Save");
    expect(await valuesOf("imports/merged")).toEqual(expected);
  });

  it("reads one dropped file, and forgets it after one that it cannot read", async () => {
    await site.open("secrets/secret/imports/?view=import");
    await field("Lines of the file");
    const drop = (...contents: string[]) => {
      const dataTransfer = { types: ["Files"], files: contents.map((content) => new File([content], "app.env")) };
      window.dispatchEvent(Object.assign(new window.Event("drop"), { dataTransfer }));
    };
    drop("A=1\n");
    await sees("Found 1 variable.");
    drop("");
    await shows(notices, ["App.env is empty or larger than 1 MiB."]);
    expect((await field("Lines of the file")).value).toBe("");
    drop("A=1", "B=2");
    await shows(notices, ["Choose one file at a time."]);
  });

  it("writes a secret for each variable, all or none", async () => {
    await put("many/SAME", { value: "1" });
    await put("many/OLD", { value: "1", note: "stays" });
    await put("many/GONE", { value: "1" });
    await site.write("secret/delete/many/GONE", { versions: [1] });
    await site.write("secret/metadata/many/OLD", { max_versions: 1, delete_version_after: "1h" });
    await site.open("secrets/secret/many/?view=import");
    await fill({ "Lines of the file": "SAME=1\nOLD=2\nNEW=3\nGONE=4" });
    await press("A secret per variable");
    await press("Review changes");
    await sees("This writes 3 secrets, all or none. It leaves out 1 secret with the same value.", "GONE value added");
    expect(notices()).toEqual([
      "This erases version 1 for good (OLD).",
      "The new version is deleted automatically after 1 hour (OLD).",
    ]);
    await put("many/NEW", { value: "theirs" });
    await press("Save");
    await sees("Nothing was saved: another client has changed one of these secrets.", "NEW value changed");
    expect(await valuesOf("many/OLD")).toEqual({ value: "1", note: "stays" });
    await confirm("Save anyway");
    await shows(notices, ["Saved 3 secrets."]);
    expect(await Promise.all(["OLD", "NEW", "GONE"].map((name) => valuesOf(`many/${name}`)))).toEqual([
      { value: "2", note: "stays" },
      { value: "3" },
      { value: "4" },
    ]);
  });

  it("compares secrets without versions just before it writes them", async () => {
    await site.write("plain/many/A", { value: "1" });
    await site.open("secrets/plain/many/?view=import");
    await fill({ "Lines of the file": "A=2\nB=2" });
    await press("A secret per variable");
    await press("Review changes");
    await shows(notices, ["The old value is erased (A)."]);
    await site.write("plain/many/A", { value: "1", other: "theirs" });
    await press("Save");
    await confirm("Save anyway");
    expect(await site.read("plain/many/A")).toEqual({ value: "2", other: "theirs" });
  });
});
