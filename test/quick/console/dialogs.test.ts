/** A dialog acts on the state that it has shown, once. A result is withdrawn when it stops being true. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  actions,
  address,
  clickAgain,
  confirm,
  fill,
  notices,
  press,
  sees,
  shows,
  submit,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";

const site = new Site();

async function review(name: string, key: string, value: string): Promise<void> {
  await site.open(`secrets/secret/${name}`);
  await press(`Change ${key}`);
  await fill({ [`Value of ${key}`]: value });
  await press("Review changes");
}

/** Lets the node serve the page's next write to a path, and drops its response. */
function loseAnswer(path: string): void {
  const { fetch } = globalThis;
  const spy = vi.spyOn(globalThis, "fetch").mockImplementation(async (target, options) => {
    const response = await fetch(target, options);
    if (target !== `/v1/${path}` || options?.method === "GET") return response;
    spy.mockRestore();
    throw new Error("the connection was lost");
  });
  onTestFinished(() => spy.mockRestore());
}

describe("a dialog", () => {
  it("restores a version only over the keys that it has listed, and tells each conflict from the last", async () => {
    for (const n of ["1", "2"]) await site.put("restored", { n });
    await site.open("secrets/secret/restored?view=versions");
    await press("Restore");
    await sees("n changed");
    // The page learns of this write before the press, and of the next one only by the node's refusal.
    await site.put("restored", { n: "2", theirs: "1" });
    await sees("theirs removed");
    await press("Restore");
    await shows(notices, ["Nothing was done: another client has changed this meanwhile. Below is its new state."]);
    await site.put("restored", { n: "2", theirs: "1", later: "1" });
    await press("Restore anyway");
    await sees("This is conflict 2", "later removed");
    expect(await site.get("restored")).toEqual({ n: "2", theirs: "1", later: "1" });
    await confirm("Restore anyway");
    await sees("Restored version 1 as version 5.");
    expect(await site.get("restored")).toEqual({ n: "1" });
  });

  it("does not turn a deletion into an undelete unseen", async () => {
    await site.put("flipped");
    await site.open("secrets/secret/flipped?view=versions");
    await press("Delete");
    await site.write("secret/delete/flipped", { versions: [1] });
    await shows(title, "Undelete version 1?");
    await press("Undelete");
    await sees("Nothing was done");
    expect(await site.read("secret/metadata/flipped")).not.toMatchObject({ versions: { 1: { deletion_time: "" } } });
  });

  it.each([
    ["deleted", "delete", { versions: [1] }, "was deleted meanwhile. To save your edit, first undelete it"],
    ["moved", "move", { destination: "secret/elsewhere" }, "was moved or deleted meanwhile"],
  ])("neither revives nor forks a secret that was %s during the edit", async (name, aspect, body, reason) => {
    await site.put(name, { mine: "1", other: "1" });
    await review(name, "mine", "2");
    await site.write(`secret/${aspect}/${name}`, body);
    const before = await site.read(`secret/metadata/${name}`);
    await press("Save");
    await sees(`Nothing was saved: secret/${name} ${reason}`);
    expect(actions()).toEqual(["Back"]);
    expect(await site.read(`secret/metadata/${name}`)).toEqual(before);
  });

  it("keeps the field of a rotation that another client has changed", async () => {
    await site.put("rotated", { a: "1", b: "1" });
    await site.write("secret/rotation/rotated", { period: "720h", key: "a" });
    await site.open("secrets/secret/rotated?view=rotation");
    await press("Change");
    await fill({ Period: "48h" });
    await site.write("secret/rotation/rotated", { key: "b" });
    await press("Save");
    await confirm("Save anyway");
    expect(await site.read("secret/rotation/rotated")).toMatchObject({
      key: "b",
      period: expect.stringMatching(/^48h/),
    });
  });

  it("deletes a folder only after it has named each secret", async () => {
    await site.put("doomed/a");
    await site.open("secrets/secret/doomed/");
    await press("Delete folder");
    await fill({ "Type doomed to confirm": "doomed" });
    await site.put("doomed/b");
    await press("Delete");
    await sees("Nothing was done", "This deletes 2 secrets");
    expect(await site.get("doomed/a")).toEqual({ value: 1 });
  });

  it("acts once for two presses in a row, and for a double click that is slower than the node", async () => {
    await site.put("once/db");
    const tokens = async () => (await site.data<{ keys: string[] }>("list", "auth/token/accessors")).keys.length;
    await site.open("secrets/secret/once/");
    const before = await tokens();
    for (const name of ["Share", "Application"]) await press(name);
    await fill({ Name: "web" });
    await Promise.all([submit("Name"), submit("Name")]);
    await sees("It contains the credential");
    await clickAgain("Create access");
    await press("End the access of web");
    expect(await tokens()).toBe(before + 1);
  });

  it("blames no other client when an attempt is repeated after its answer was lost", async () => {
    await site.put("lost", { n: "1" });
    await review("lost", "n", "2");
    loseAnswer("sys/change");
    await press("Save");
    await sees("The change may or may not have been made.");
    await confirm("Save");
    await shows(notices, ["The secret already has these values."]);

    await sees("Version 2");
    await press("Delete");
    loseAnswer("secret/data/lost?version=2");
    await press("Delete");
    await sees("The change may or may not have been made.");
    await press("Delete");
    await sees("Nothing was deleted: your earlier attempt, whose answer was lost, or another client has changed");
  });

  it("offers no save if no key differs", async () => {
    await site.put("same", { n: "1" });
    await review("same", "n", "1");
    await sees("No key differs.");
    expect(actions()).toEqual(["Back"]);
  });
});

describe("the page of a secret", () => {
  it("renames it, and tells a missing version from a missing secret", async () => {
    await site.put("old-name", { n: "1" });
    await site.open("secrets/secret/old-name");
    await press("Rename");
    await fill({ "New name": "new-name" });
    await confirm("Rename secret");
    await shows(address, "secrets/secret/new-name");
    await site.open("secrets/secret/new-name?version=99");
    await sees("There is no version 99");
    await press("Show the newest version");
    await sees("Version 1");
  });
});

describe("a result", () => {
  it("of the sharing dialog is withdrawn when the access is given again, or ends", async () => {
    await site.person("mia");
    await site.put("team/db");
    await site.open("secrets/secret/team/");
    await press("Share");
    await fill({ Name: "mia" });
    await press("Share");
    await sees("Shared with mia");
    await press("End the access of mia");
    await confirm("End access");
    await sees("do not reach secret/team/");
    await expect.poll(text).not.toContain("Shared with mia");
    await press("Share");
    await sees("Shared with mia");
    await expect.poll(text).not.toContain("do not reach secret/team/");

    await press("Application");
    await fill({ Name: "job", For: "8 hours" });
    await press("Create access");
    await sees("It works until");
    await press("End the access of job");
    await confirm("End access");
    await sees("The access of job has ended.");
    expect(text()).not.toContain("It works until");
  });
});
