/** Edits, imports and promotions are saved as one change, with or without an approval. */
import { wrapOf } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { actions, address, commands, confirm, fill, press, rows, sees, shows, title } from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site(async () => {
  for (const name of ["ann", "bob"]) await site.person(name);
  for (const share of ["editor:person:ann", "prod/viewer:person:bob"])
    await site.write(`sys/shares/secret/shop/${share}`, {});
  await site.write("sys/protections/secret/shop/prod", { approvers: ["bob"], direct: ["policy:root"] });
});

const open = (page: string, name = "ann") => site.open(page, site.tokenOf(name));
const approve = (page: string) =>
  site.callAs("bob", "update", "sys/control-group/authorize", { body: { accessor: page.split("/").at(-1) } });

async function edit(name: string, key: string, value: string): Promise<void> {
  await open(`secrets/secret/shop/${name}`);
  await press(`Change ${key}`);
  await fill({ [`Value of ${key}`]: value });
  await press("Review changes");
}

/** Returns the page of the request. */
async function ask(): Promise<string> {
  await press("Ask for approval");
  await fill({ Reason: "why" });
  await confirm("Ask");
  await sees('1 approval from "bob"');
  return `approvals/${address().split("/").at(-1)}`;
}

async function importEach(folder: string): Promise<void> {
  await open(`secrets/secret/shop/${folder}?view=import`);
  await fill({ "Lines of the file": "A=1\nB=2" });
  for (const name of ["A secret per variable", "Review changes", "Save"]) await press(name);
}

describe("an edit", () => {
  it("keeps another client's edit of another key without asking", async () => {
    await site.put("shop/dev/db", { mine: "1", theirs: "1" });
    await edit("dev/db", "mine", "2");
    await site.put("shop/dev/db", { mine: "1", theirs: "2" });
    await confirm("Save");
    expect(await site.get("shop/dev/db")).toEqual({ mine: "2", theirs: "2" });
  });

  it.each(["before she asks", "while it waits"])("brings back no password that was replaced %s", async (when) => {
    await site.put("shop/prod/db", { URL: "db://leaked" });
    const replace = () => site.put("shop/prod/db", { URL: "db://fresh" });
    await edit("prod/db", "URL", "db://leaked?ssl");
    await press("Save");
    if (when === "before she asks") {
      await press("Ask for approval");
      await replace();
      await fill({ Reason: "why" });
      await press("Ask");
      await sees('the key "URL" has changed');
    } else {
      const page = await ask();
      await replace();
      await approve(page).catch(() => {});
      await open("");
      await expect.poll(rows("Results of your changes")).toEqual([expect.stringMatching(/not applied$/)]);
      await open(page);
      await sees("Nothing was changed", 'the key "URL" has changed');
    }
    expect(await site.get("shop/prod/db")).toEqual({ URL: "db://fresh" });
  });
});

describe("an import into a protected folder", () => {
  it("is one request, whose approver sees each secret and key, and whose author learns the result", async () => {
    await site.put("shop/prod/each/A", { value: "0" });
    await importEach("prod/each/");
    const page = await ask();
    expect(actions()).not.toContain("Save the change");
    await open("", "bob");
    await sees("Change 2 secrets in secret/shop/prod/each/", "A: changed value", "B: added value");
    await open(page, "bob");
    await press("Read the values");
    await press("Show the old value");
    await sees("Before 0");
    await press("Approve");
    await shows(title, "Approve: Change 2 secrets in secret/shop/prod/each/?");
    await sees("each/A value changed", "each/B added value added");
    await confirm("Approve");
    await sees("The change was applied.", "secret/shop/prod/each/B was saved as version 1.");
    expect([await site.get("shop/prod/each/A"), await site.get("shop/prod/each/B")]).toEqual([
      { value: "1" },
      { value: "2" },
    ]);
    await open("");
    await expect.poll(rows("Results of your changes")).toContainEqual(expect.stringMatching(/^Change 2 .* applied$/));
  });
});

describe("the approver of a move", () => {
  it("reads its destination, and that the secret leaves its protection", async () => {
    await site.put("shop/prod/key", { K: "1" });
    await open("secrets/secret/shop/prod/key");
    for (const name of ["Copy or move", "Move"]) await press(name);
    await fill({ "New name": "shop/dev/key" });
    await press("Move secret");
    await open(await ask(), "bob");
    await press("Approve");
    await shows(title, "Approve: Move secret/shop/prod/key to secret/shop/dev/key?");
    await sees("secret/shop/dev/key added", "secret/shop/prod/key removed");
    await sees("Changes of secret/shop/prod/key need approval, and those of secret/shop/dev/key will not.");
  });
});

describe("a comparison", () => {
  it("saves the chosen keys as one change, and replaces no value that it has not compared", async () => {
    await site.put("shop/web/dev/env", { GAP: "1", PASSWORD: "dev", SKIPPED: "1", URL: "new" });
    await site.put("shop/web/dev/mail", { HOST: "smtp" });
    await site.put("shop/web/test/env", { OWN: "1", PASSWORD: "test", URL: "old" });
    await open("secrets/secret/shop/web/?view=compare");
    await expect.poll(rows("Comparison")).toContain("GAP | value A | missing");
    await fill({ "Promote from": "dev/", To: "test/" });
    await press("Choose 3 missing keys");
    await sees("3 keys from dev/ for test/");
    await fill({ "Add SKIPPED in env": false, "Replace URL in env": true });
    await site.put("shop/web/test/env", { GAP: "theirs", OWN: "1", PASSWORD: "test", URL: "old" });
    await press("Review changes");
    await sees("env GAP added", "env URL changed", "mail HOST added");
    expect(commands().join()).toMatch(/^kv promote .*env#GAP.*env#URL.*mail#HOST.* secret\/shop\/web\/dev\/ secret/);
    await press("Save");
    await sees("Nothing was saved", "env GAP changed");
    expect(await site.read("secret/data/shop/web/test/mail")).toBeUndefined();
    await confirm("Save anyway");
    await sees("Saved 2 secrets.", "Choose 1 missing key");
    expect(await site.get("shop/web/test/env")).toEqual({ GAP: "1", OWN: "1", PASSWORD: "test", URL: "new" });
    expect(await site.get("shop/web/test/mail")).toEqual({ HOST: "smtp" });

    await fill({ "Promote from": "test/", To: "dev/" });
    await fill({ "Add OWN in env": true });
    await sees("1 key from test/ for dev/");
  });

  it("chooses only missing keys that are shown, and stops if the source has changed", async () => {
    await site.put("shop/api/stg/env", { GAP: "1", HIDDEN: "1", SMTP: "test", URL: "new" });
    await site.put("shop/api/stg/old", { A: "1" });
    await site.put("shop/api/prd/mail", { SMTP: "live", LINK: "url" });
    await site.put("shop/api/prd/old", { A: "2" });
    await site.write("secret/references/shop/api/prd/env", { keys: { URL: "secret/shop/api/prd/mail#LINK" } });
    await site.write("secret/delete/shop/api/prd/old", { versions: [1] });
    await open("secrets/secret/shop/api/?view=compare");
    await fill({ "Promote from": "stg/", To: "prd/" });
    await sees(
      "Choose 2 missing keys",
      "mail#SMTP sets SMTP",
      "the secret is deleted",
      "follows secret/shop/api/prd/mail#LINK",
    );
    await fill({ "Filter by secret or key": "GAP" });
    await press("Choose 1 missing key");
    await sees("1 key from stg/ for prd/");
    await site.put("shop/api/stg/env", { GAP: "corrected" });
    for (const name of ["Review changes", "Save"]) await press(name);
    await sees("Nothing was saved, because GAP has changed in secret/shop/api/stg/env.");
    expect(await site.get("shop/api/prd/env")).toEqual({ URL: "url" });
  });

  it("creates a destination only if the user asks for it", async () => {
    await site.put("shop/cron/dev/env", { GAP: "1" });
    await open("secrets/secret/shop/cron/?view=compare&with=secret/shop/cron/dev/&with=secret/shop/cron/qa/");
    await fill({ "Promote from": "dev/", To: "qa/" });
    await press("Choose 1 missing key");
    await fill({ "Create secret/shop/cron/qa/": true });
    await press("Review changes");
    await confirm("Save");
    expect(await site.get("shop/cron/qa/env")).toEqual({ GAP: "1" });
  });

  it("offers nothing in a folder that the token may not write", async () => {
    await site.put("view/a/env", { GAP: "1" });
    await site.put("view/b/env", { OWN: "1" });
    const token = await site.tokenWith({ "secret/data/view/*": "read", "secret/metadata/view/*": "list" });
    await site.open("secrets/secret/view/?view=compare", token);
    await fill({ "Promote from": "a/", To: "b/" });
    await shows(rows("Comparison"), [expect.anything(), "GAP | value A | missing", "OWN | missing | value A"]);
  });
});

describe("a held deletion", () => {
  const held = async (operation: "delete" | "update", path: string, body?: object) =>
    `approvals/${wrapOf(await site.callAs("ann", operation, `secret/${path}`, body && { body })).accessor}`;

  it("is applied by its approval, and its result stands first for its author and its approver", async () => {
    await approve(await held("update", "data/shop/prod/old", { data: { user: "app" } }));
    const refused = await held("delete", "metadata/shop/prod/old");
    const deletion = await held("delete", "data/shop/prod/old");
    site.time.advance(1000);
    await approve(deletion);
    site.time.advance(1000);
    await site.callAs("bob", "update", "sys/approvals/refuse", { body: { accessor: refused.split("/").at(-1) } });
    const newest = [/refused$/, /^Delete .*applied$/, /^Create .*old: written user.*applied$/];
    const expected = newest.map((text) => expect.stringMatching(text));
    await open("");
    await expect.poll(() => rows("Results of your changes")().slice(0, 3)).toEqual(expected);
    await open("approvals", "bob");
    await expect.poll(() => rows("Your recent decisions")().slice(0, 3)).toEqual(expected);
    await open(deletion);
    await sees("The change was applied.");
    await open(await held("update", "undelete/shop/prod/old", { versions: [1] }), "bob");
    await sees("Version 1 is the current one, and is deleted.", "has the key user.");
  });
});
