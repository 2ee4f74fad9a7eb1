import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  copied,
  facts,
  field,
  fill,
  key,
  labels,
  notices,
  press,
  rows,
  sees,
  shows,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";

const HIDDEN = "••••••••••••";
const put = (name: string, data: object) => site.write(`secret/data/${name}`, { data });
const valuesOf = async (name: string) => (await site.read(`secret/data/${name}`))?.["data"];

const site: Site = new Site(async () => {
  await site.write("sys/mounts/plain", { type: "kv" });
});

describe("the values of a secret", () => {
  it("stay out of the page until they are shown, and can be copied", async () => {
    await put("db", { password: "tiger ", port: 5432 });
    await site.open("secrets/secret/db");
    await shows(rows("Keys"), [`password | ${HIDDEN} The value has a space at the end.`, `port | ${HIDDEN}`]);
    await sees("Version 1 written TIME");
    expect(rows("Views")()).toEqual([
      "Values",
      "Versions",
      "Rotation",
      "References",
      "Consumers",
      "Who read this",
      "Who can",
    ]);
    expect(actions()).toEqual([
      "Report a leak",
      "Delete",
      "Rename",
      "Copy or move",
      "Import .env",
      "Edit",
      "Change password",
      "Change port",
      "Use in a program",
    ]);
    expect([commands(), notices()]).toEqual([["kv get secret/db"], []]);
    await press("Show port");
    await sees("port 5432");
    expect(await copied("password")).toBe("tiger ");
    expect(text()).not.toContain("tiger");
  });

  it("are created as fields of both types", async () => {
    await site.open("secrets/secret/app/?view=new");
    await fill({ Name: "web", "Key 1": "url", "Value of url": "https://a" });
    await press("Add a key");
    await fill({ "Key 2": "limits", "Value of limits": "{", "Type of limits": "JSON" });
    await press("Review changes");
    await shows(notices, [expect.stringContaining("limits")]);
    await fill({ "Value of limits": '{"most": 3}' });
    await key("Enter", "Value of url");
    await sees(`url added +${HIDDEN} limits added +${HIDDEN} JSON`);
    await fill({ "Show values": true });
    await sees("+https://a");
    expect(commands()).toEqual([expect.stringMatching(/^kv put -cas=0 secret\/app\/web /)]);
    await confirm("Save");
    await shows(notices, ["Saved."]);
    expect(address()).toBe("secrets/secret/app/web");
    expect(await valuesOf("app/web")).toEqual({ url: "https://a", limits: { most: 3 } });
  });

  it("are edited as JSON, and the draft outlasts a change of page", async () => {
    await put("json", { a: "1" });
    await site.open("secrets/secret/json");
    await press("Edit");
    await press("JSON");
    await fill({ "The secret as JSON": '{"b": "2"}' });
    await press("Versions");
    await sees("Version 1 current");
    await press("Values");
    await press("Fields");
    expect((await field("Value of b")).value).toBe("2");
    await press("Review changes");
    await sees("a removed", "b added");
    expect(commands()).toEqual(["kv patch -method=rw -cas=1 -remove-data=a secret/json -ask=b"]);
    await confirm("Save");
    expect(await valuesOf("json")).toEqual({ b: "2" });
  });

  it("are merged with the change that another client has made during the edit", async () => {
    await put("race", { mine: "1", theirs: "1", spare: "1" });
    await site.write("secret/metadata/race", { max_versions: 2, delete_version_after: "24h" });
    await site.open("secrets/secret/race");
    await press("Change mine");
    await fill({ "Value of mine": "2" });
    await press("Remove spare");
    await put("race", { mine: "1", theirs: "2", spare: "2" });
    await press("Review changes");
    await press("Save");
    await shows(notices, [
      "Nothing was saved: another client changed this secret during your edit (theirs, spare). Below is what your edit changes in it; its other keys stay.",
      "This erases version 1 for good, because the secret keeps only 2 versions.",
      "The new version is deleted automatically after 1 day.",
    ]);
    await confirm("Save anyway");
    await shows(notices, ["Saved.", "This version is deleted automatically on TIME."]);
    expect(await valuesOf("race")).toEqual({ mine: "2", theirs: "2" });
  });

  it("do not replace a secret whose name is taken", async () => {
    await put("taken", { theirs: "1" });
    await site.open("secrets/secret/?view=new");
    await fill({ Name: "taken", "Key 1": "mine", "Value of mine": "1" });
    await press("Review changes");
    await press("Save");
    await sees("Nothing was saved: a secret with this name already exists.");
    await press("Back");
    await press("Discard");
    await shows(address, "secrets/secret/");
    expect(await valuesOf("taken")).toEqual({ theirs: "1" });
  });

  it("are patched by a token that may not read them", async () => {
    await put("blind", { a: "1", b: "1", c: "1" });
    await site.open(
      "secrets/secret/blind",
      await site.tokenWith({ "secret/data/blind": "patch", "secret/subkeys/blind": "read" }),
    );
    await sees("That needs read on secret/data/blind. The keys are a, b, c.");
    expect([actions(), commands(), rows("Views")()]).toEqual([["Import .env", "Change keys"], [], ["Values"]]);
    await press("Change keys");
    await shows(notices, ["Only these keys change. The other keys of the secret stay as they are."]);
    await fill({ "Key 1": "a", "Value of a": "2" });
    await press("Add a key");
    await fill({ "Key 2": "b", "Type of b": "Remove" });
    await press("Review changes");
    await sees("a set", "b removed");
    expect([commands(), notices()]).toEqual([["kv patch -cas=1 -remove-data=b secret/blind -ask=a"], []]);
    await confirm("Save");
    expect(await valuesOf("blind")).toEqual({ a: "2", c: "1" });
  });

  it("are replaced by a token that may only write, which must name the version", async () => {
    await put("strict", { a: "1" });
    await site.write("secret/metadata/strict", { cas_required: true });
    await site.open("secrets/secret/strict", await site.tokenWith({ "secret/data/strict": "update" }));
    await press("Write");
    await shows(notices, ["Your token cannot read this secret. Saving replaces all of its keys with these."]);
    await fill({ "Key 1": "b", "Value of b": "2" });
    await press("Review changes");
    await shows(notices, ["This replaces all keys that the secret has now."]);
    await press("Save");
    await fill({ "Current version": "7" });
    await press("Save");
    await sees("Nothing was saved: 7 is not the current version.");
    await fill({ "Current version": "1" });
    await confirm("Save anyway");
    expect(await valuesOf("strict")).toEqual({ b: "2" });
  });

  it("are deleted only as the user has seen them", async () => {
    await put("doomed", { a: "1" });
    await site.open("secrets/secret/doomed");
    await press("Delete");
    await shows(commands, ["kv delete -versions=1 secret/doomed"]);
    await put("doomed", { a: "2" });
    await press("Delete");
    await shows(notices, ["Nothing was deleted: another client has changed this secret meanwhile."]);
    await site.open("secrets/secret/doomed");
    await press("Delete");
    await shows(title, "Delete version 2 of secret/doomed?");
    await confirm("Delete");
    await sees("Deleted version 2.", "This version is deleted It can be undeleted");
    expect(actions()).toEqual(["Report a leak", "Rename", "Copy or move", "Import .env", "Write"]);
  });

  it("are deleted in an engine without versions only after the name is typed", async () => {
    await site.write("plain/only", { a: "1" });
    await site.open("secrets/plain/only");
    await press("Edit");
    await fill({ "Value of a": "2" });
    await press("Review changes");
    await shows(notices, ["This engine keeps no versions, so the old values are erased."]);
    await confirm("Save");
    await sees("Saved.");
    expect(await site.read("plain/only")).toEqual({ a: "2" });
    await site.open("secrets/plain/only");
    await press("Delete");
    await sees("This engine keeps no versions, so this is final.");
    await fill({ "Type only to confirm": "only" });
    await confirm("Delete");
    await sees("Deleted.", "No secret has this path");
    expect(await site.read("plain/only")).toBeUndefined();
  });
});

describe("the versions of a secret", () => {
  it("are compared, restored, deleted, undeleted and destroyed", async () => {
    for (const round of ["1", "2"]) await put("history", { round, same: "x" });
    await site.open("secrets/secret/history?view=versions");
    const states = () => rows("Versions")().map((row) => row.replace(/ \| TIME.* \|/, " |"));
    await shows(states, ["Version 2 | current | Delete Destroy", "Version 1 | kept | Compare Restore Delete Destroy"]);
    await press("Compare");
    await shows(text, `From version 1 to 2 round changed −${HIDDEN} +${HIDDEN} Show values Close`);
    await confirm("Close");
    await press("Restore");
    await sees("Its values become version 3", "round changed");
    await confirm("Restore");
    expect(await valuesOf("history")).toEqual({ round: "1", same: "x" });
    await sees("Restored version 1 as version 3.", "Version 3 current");
    await press("Delete", "Version 2");
    await confirm("Delete");
    await press("Destroy", "Version 1");
    await shows(commands, ["kv destroy -versions=1 secret/history"]);
    await confirm("Destroy");
    await shows(
      () => states().slice(1),
      [
        "Version 2 | deleted since TIME | Undelete Destroy",
        expect.stringMatching(/^Version 1 \| destroyed \| TIME[^|]*$/),
      ],
    );
    await press("Undelete");
    await confirm("Undelete");
    await sees("Undeleted version 2.");
    await press("Version 2");
    await shows(rows("Keys"), [`round | ${HIDDEN}`, `same | ${HIDDEN}`]);
    expect([notices(), commands(), actions()]).toEqual([
      ["This is version 2. Show the newest version"],
      ["kv get -version=2 secret/history"],
      ["Report a leak"],
    ]);
    await press("Versions");
    await press("Delete all");
    await fill({ "Type history to confirm": "history" });
    await confirm("Delete all");
    await shows(address, "secrets/secret/");
    expect(await site.read("secret/metadata/history")).toBeUndefined();
  });

  it.each([
    ["patch", "-remove-custom-metadata=old -custom-metadata=team=shop", "not set"],
    ["update", "-custom-metadata=team=shop", "your token may not read it"],
  ])("have settings and custom metadata, which are changed by %s", async (way, flags, engine) => {
    for (const round of ["1", "2"]) await put(way, { round });
    await site.write(`secret/metadata/${way}`, { custom_metadata: { old: "x" } });
    const grants = { "secret/metadata/*": `read ${way}`, ...(way === "patch" && { "secret/config": "read" }) };
    await site.open(`secrets/secret/${way}?view=versions`, await site.tokenWith(grants));
    const [kept, lifetime, cas] = way === "patch" ? ["10", "never", "no"] : ["unknown", "unknown", "unknown"];
    await shows(rows("Settings"), [
      `Versions kept | ${kept} | not set | ${engine}`,
      `Versions are deleted after | ${lifetime} | not set | ${engine}`,
      `Check-and-set required | ${cas} | not set | ${engine}`,
    ]);
    expect(actions()).toEqual(["Edit metadata"]);
    await press("Edit metadata");
    await press("Remove old");
    await press("Add a custom key");
    await fill({
      "Versions kept": "2",
      "Every write needs check-and-set": true,
      "Custom key 1": "team",
      "Custom value 1": "shop",
    });
    await shows(notices, ["The next write erases version 1 for good."]);
    const verb = way === "patch" ? way : "put";
    expect(commands()).toEqual([`kv metadata ${verb} -max-versions=2 -cas-required=true ${flags} secret/${way}`]);
    await confirm("Save");
    await shows(rows("Custom metadata"), ["team | shop"]);
    await sees("Saved the metadata.", "Version 1 kept erased by the next write", "Check-and-set required yes yes");
  });
});

describe("the other tabs of a secret", () => {
  it("schedule, run and stop a rotation", async () => {
    await put("rotating", { password: "first" });
    await site.open("secrets/secret/rotating?view=rotation");
    await sees("This secret does not rotate");
    expect(actions()).toEqual(["Report a leak", "Set a schedule"]);
    await press("Set a schedule");
    await fill({ Period: "48h", Key: "password" });
    await shows(commands, ["kv rotation set -period=48h -key=password secret/rotating"]);
    await confirm("Save");
    await shows(
      facts,
      expect.objectContaining({ State: "scheduled", Key: "password", Period: "48h0m0s", Due: "TIME" }),
    );
    await press("Rotate now");
    await confirm("Rotate");
    expect(await valuesOf("rotating")).toEqual({ password: expect.not.stringMatching(/^first$/) });
    await press("Change");
    await fill({ Key: "" });
    await shows(commands, ["kv rotation set -period=48h0m0s -key= secret/rotating"]);
    await confirm("Save");
    await sees("none: the secret only becomes due");
    expect(actions()).toEqual(["Report a leak", "Stop", "Change"]);
    await press("Stop");
    await confirm("Stop");
    await sees("This secret does not rotate");
  });

  it("let a key follow another secret, warn of an edit of it, and stop the reference", async () => {
    await put("source", { password: "shared" });
    await put("follower", { own: "1" });
    await site.open("secrets/secret/follower?view=references");
    await sees("No key follows another secret", "No secret follows this one.");
    await press("Follow a secret");
    await fill({ Key: "db", Source: "secret/source#password" });
    await shows(commands, ["kv reference set secret/follower 'db=secret/source#password'"]);
    await confirm("Follow");
    await shows(rows("References"), ["db | secret/source#password | current | Stop"]);
    expect(await valuesOf("follower")).toEqual({ own: "1", db: "shared" });
    await press("secret/source");
    await shows(title, "source");
    await press("References");
    await shows(rows("Followers"), ["secret/follower | db"]);
    expect(text()).not.toMatch(/No secret follows|may not see/);
    await press("secret/follower");
    await press("Change db");
    await fill({ "Value of db": "mine" });
    await press("Review changes");
    await sees("The key db follows secret/source#password, which undoes this change.");
    await press("Back");
    await press("References");
    await press("Stop");
    await confirm("Stop");
    await sees("The key db no longer follows its source.", "No key follows another secret");
  });
});

describe("the sharing of a folder", () => {
  it("gives a person access, moves it with the folder, and takes it back", async () => {
    const { token } = await site.person("mia");
    await put("team/db", { a: "1" });
    await site.open("secrets/secret/team/");
    await press("Share");
    await fill({ Name: "mia", Role: "Editor: also changes" });
    await shows(commands, ["kv share secret/team/ mia editor"]);
    await press("Share");
    await sees("Shared with mia as editor.");
    await expect.poll(rows("Who has access")).toContain("mia person | editor | this folder | End");
    await confirm("Done");
    await press("Copy or move");
    await press("Move");
    await fill({ "New name": "crew" });
    await confirm("Move folder");
    await sees("Moved 1 secret from secret/team/. Moved the share with mia");
    expect(await site.read("secret/data/crew/db", { token })).toMatchObject({ data: { a: "1" } });
    await press("Share");
    await press("End the access of mia");
    await shows(commands, ["kv unshare secret/crew/ person:mia"]);
    await confirm("End access");
    await sees("credentials of mia do not reach secret/crew/.", "Replace, because mia has read or written these: ");
    await press("Mark as due");
    await sees("Due for new values: 1 secret.");
    await expect(site.read("secret/data/crew/db", { token })).rejects.toThrow("permission denied");
  });

  it("lets a lead connect an application, and end it", async () => {
    await put("led/db", { a: "1" });
    const lead = await site.tokenWith({
      "sys/shares/secret/led/*": "read list update delete",
      "secret/+/led/*": "create read update patch delete list",
    });
    await site.open("secrets/secret/led/", lead);
    await press("Share");
    await press("Application");
    await fill({ Name: "job" });
    await press("Create access");
    await sees("It contains the credential, and is shown only once.");
    const [token = ""] = /hvs\.[\w.-]+/.exec(await copied("the line")) ?? [];
    expect(await site.read("secret/data/led/db", { token })).toMatchObject({ data: { a: "1" } });
    await press("End the access of job");
    await confirm("End access");
    await sees("Ended: the application job has no share that reaches secret/led/.", "Not searched:");
    await expect(site.read("secret/data/led/db", { token })).rejects.toThrow("permission denied");
  });

  it("gives an application a token for a time, and makes changes need approval", async () => {
    await site.person("ida");
    await put("service/db", { a: "1" });
    await site.open("secrets/secret/service/");
    await press("Share");
    await press("Application");
    await fill({ Name: "web", For: "8 hours" });
    await shows(commands, ["kv share -app=token -for=8h secret/service/ web viewer"]);
    expect(labels().slice(0, 5)).not.toContain("Auth method's path");
    await press("Create access");
    await sees(`${HIDDEN} It contains the credential, and is shown only once. It works until TIME.`);
    const [token = ""] = /hvs\.[\w.-]+/.exec(await copied("the line")) ?? [];
    expect(await site.read("secret/data/service/db", { token })).toMatchObject({ data: { a: "1" } });
    await fill({ "Require approval for changes": true });
    await fill({ Approvers: "ida", "Write directly": "application:web" });
    await press("Protect");
    await sees(
      "Changes in secret/service/ need the approval of ida. These write directly in secret/service/: the application web.",
    );
    await fill({ "Require approval for changes": false });
    await press("Emergency");
    await fill({ Reason: "The service is retired" });
    await press("Change now");
    await expect.poll(text).not.toContain("need the approval");
    await site.open("approvals", site.tokenOf("ida"));
    await sees("root passed the protection of secret/service/ in an emergency");
  });
});
