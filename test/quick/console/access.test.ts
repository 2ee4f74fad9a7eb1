import { wrapOf } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  facts,
  fill,
  notices,
  press,
  rows,
  sees,
  shows,
  submit,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";

const rule = (...may: string[]) => `path "secret/data/shop/*" { capabilities = ${JSON.stringify(may)} }`;
const stored = async (name: string) => (await site.read(`sys/policies/acl/${name}`))?.["policy"];
const GATE = 'control_group = { factor "leads" { identity { group_names = ["leads"] approvals = 1 } } }';
let [mia, lee] = [
  { id: "", token: "" },
  { id: "", token: "" },
];

const site: Site = new Site(async () => {
  await site.write("secret/data/prod/db", { data: { password: "first", user: "shop" } });
  await site.write("sys/policies/acl/shop", { policy: rule("read") });
  const gated = ["secret/data/prod/*", "sys/policies/acl/shop"].map(
    (path) => `path "${path}" { capabilities = ["read", "create", "update"]\n${GATE} }`,
  );
  await site.write("sys/policies/acl/gated", { policy: gated.join("\n") });
  await site.policy("lead", { "sys/control-group/authorize": "update", "secret/data/prod/*": "read" });
  mia = await site.person("mia", ["shop", "gated"]);
  lee = await site.person("lee", ["lead"]);
  const { id } = await site.write("identity/group", { name: "leads", member_entity_ids: [lee.id] });
  await site.write("identity/group", { name: "on-call", approver_group_ids: [id], max_access_ttl: "4h" });
});

describe("the editor of policies", () => {
  it("points at a wrong line, and creates a policy", async () => {
    await site.open("access");
    await fill({ Name: "fresh" });
    expect(rows("Views")()).toEqual(["Policies", "Explain", "Who can", "Namespaces", "Open settings"]);
    await sees("No name matches");
    await press("Create");
    await shows(notices, ["This policy does not exist yet. Saving creates it."]);
    await fill({ "Policy text": `\n${rule("raed")}` });
    await sees("Line 2: ");
    await fill({ "Policy text": rule("list") });
    await press("Review changes");
    await sees(`+ ${rule("list")}`, "No entity, group, token, login role, link or webhook gains or loses access.");
    expect(commands()).toEqual(["policy write fresh -"]);
    await confirm("Save");
    await shows(actions, ["Delete", "Review changes"]);
    expect(await stored("fresh")).toBe(rule("list"));
  });

  it("begins with an example that can be listed, and warns of a rule that can match nothing", async () => {
    await site.open("access/policies/draft");
    await sees("secret/metadata/app/*");
    await fill({ "Policy text": 'path "secret/shop/*" { capabilities = ["read"] }' });
    await sees('use "secret/data/shop/*" for the secrets');
  });

  it("shows who gains and loses, and does not overwrite another client's text unseen", async () => {
    await site.write("sys/policies/acl/edited", { policy: rule("read") });
    await site.person("tom", ["edited"]);
    await site.open("access/policies/edited");
    await fill({ "Policy text": rule("update") });
    await press("Review changes");
    await expect
      .poll(rows("Changes of access"))
      .toContain("tom userpass-tom entity | secret/data/shop/* | gains update loses read");
    expect(commands()).toEqual(["policy write -cas=1 edited -"]);
    await site.write("sys/policies/acl/edited", { policy: rule("delete") });
    await press("Save");
    await sees("Nothing was saved: the policy changed during your edit.", `− ${rule("delete")} + ${rule("update")}`);
    await confirm("Save anyway");
    expect(await stored("edited")).toBe(rule("update"));
  });

  it("restores an older version, also of a deleted policy", async () => {
    for (const may of ["read", "list"]) await site.write("sys/policies/acl/kept", { policy: rule(may) });
    await site.open("access/policies/kept");
    await press("History");
    await shows(rows("Versions"), ["Version 2 | in force | TIME | root", "Version 1 | TIME | root"]);
    await sees(`− ${rule("read")} + ${rule("list")}`);
    expect(actions()).toEqual(["Delete"]);
    await press("Version 1");
    await press("Restore");
    await sees(`− ${rule("list")} + ${rule("read")}`);
    expect([commands(), notices()]).toEqual([["policy rollback -version=1 kept"], []]);
    await confirm("Restore");
    await sees("Version 3 in force restores 1");
    await press("Delete");
    await sees("The trash keeps it for 7 days.");
    await fill({ "Type kept to confirm": "kept" });
    await confirm("Delete");
    await shows(address, "access/policies");
    await site.open("access/policies/kept?view=history");
    await shows(notices, ["This policy ended on TIME. Its versions are kept for 30 days."]);
    await press("Restore");
    await confirm("Restore");
    expect(await stored("kept")).toBe(rule("read"));
  });

  it("offers a reader no change", async () => {
    const token = await site.tokenWith({ "sys/policies/acl/shop": "read", "sys/policies/acl/none": "read" });
    await site.open("access/policies/shop", token);
    await sees('"secret/data/shop/*"');
    expect([actions(), rows("Breadcrumbs")()]).toEqual([[], []]);
    await site.open("access/policies/none", token);
    await shows(notices, ["No policy has this name."]);
    await site.open("access/policies/gated", token);
    await shows(notices, ["To see this policy, your token needs read on sys/policies/acl/gated."]);
  });
});

describe("the questions about access", () => {
  it("name the deciding rule of another token", async () => {
    const accessor = String((await site.read("auth/token/lookup-self", { token: mia.token }))?.["accessor"]);
    await site.open("access/explain");
    await fill({ "Secret or API path": "secret/data/shop/db", "Token accessor": accessor });
    await submit("Secret or API path");
    await sees("Decision allowed");
    expect(facts()).toMatchObject({ Capabilities: "read", Rules: "shop, line 1: secret/data/shop/*" });
    expect(commands()).toEqual([`policy explain -accessor=${accessor} secret/data/shop/db read`]);
  });

  it("list the holders of a path, and revoke a token", async () => {
    const token = await site.tokenWith({ "secret/data/lone/*": "read" }, { display_name: "ci" });
    await site.open("access/who-can");
    await fill({ "Secret or API path": "secret/data/lone/db" });
    await press("Find");
    await shows(() => rows("Holders")().map((row) => row.split(" ", 1).join()), ["root", "token-ci"]);
    await press("Revoke", "token-ci");
    await shows(title, "Revoke token-ci?");
    await confirm("Revoke");
    await expect(site.read("auth/token/lookup-self", { token })).rejects.toThrow();
    await press("Revoke", "root");
    await sees("This is your own token.", "Type root to confirm");
  });
});

describe("namespaces", () => {
  it("are created, entered and deleted", async () => {
    await site.open("access/namespaces");
    await sees("Namespaces in root", "There are none yet");
    await press("Create");
    await fill({ Name: "team" });
    await confirm("Create");
    await shows(rows("Namespaces"), [expect.stringMatching(/^team \| \w+ \| active \| Delete$/)]);
    await press("team");
    await sees("What root can do in the namespace team.");
    await press("Namespace team");
    await press("root");
    await shows(rows("Your namespaces"), ["team"]);
    await site.open("access/namespaces");
    await press("Delete");
    await fill({ "Type team to confirm": "team" });
    await confirm("Delete");
    await expect.poll(text).toMatch(/being deleted|There are none yet/);
  });
});

describe("a request that needs approval", () => {
  const ask = async (reason: string) => {
    await press("Ask for approval");
    await fill({ Reason: reason });
    await confirm("Ask");
    await sees("The approvers find this request on their start page.");
    return address();
  };

  it("is asked for, approved, and gives its result once", async () => {
    await site.open("secrets/secret/prod/db", mia.token);
    const page = await ask("an outage");
    expect(facts()).toMatchObject({ "Asked by": "mia, TIME", Reason: "an outage", Expires: "TIME" });
    expect(actions()).toEqual(["Withdraw"]);
    await site.open("", lee.token);
    await press("Read secret/prod/db mia, TIME: an outage pending");
    await press("Approve");
    await sees("With all approvals, mia may do this once: Read secret/prod/db");
    await confirm("Approve");
    await sees("Approved by lee, TIME");
    expect(actions()).toEqual(["Refuse"]);
    await site.open(page, mia.token);
    await shows(commands, [page.replace("/", " run ")]);
    await press("Get the result");
    await press("Show password");
    await sees("This is shown only once.", "password first", "Request done");
    expect(actions()).toEqual([]);
  });

  it("shows its approver what a write changes, and is refused", async () => {
    await site.open("secrets/secret/prod/?view=new", mia.token);
    await fill({ Name: "api", "Key 1": "key", "Value of key": "k-1" });
    await press("Review changes");
    await press("Save");
    const page = await ask("a new key");
    await site.open(page, lee.token);
    await sees("secret/prod/api added", "Reading the values is audited");
    expect(rows("Keys of secret/prod/api")()).toEqual(["key added"]);
    await press("Read the values");
    await press("Show the new key");
    await shows(rows("Keys of secret/prod/api"), ["key added After k-1"]);
    await press("Refuse");
    await fill({ Reason: "too short" });
    await confirm("Refuse");
    await shows(facts, expect.objectContaining({ "Refused by": "lee, TIME", Because: "too short" }));
    expect(await site.read("secret/data/prod/api")).toBeUndefined();
  });

  it("shows its approver a policy's new text and its effects, and is withdrawn", async () => {
    await site.open("access/policies/shop", mia.token);
    await ask("to edit");
    await press("Withdraw");
    await confirm("Withdraw");
    await sees("Request withdrawn");
    const headers = { "strongroom-reason": ["to write"] };
    const held = await site.node.call("update", "sys/policies/acl/shop", {
      token: mia.token,
      headers,
      body: { policy: rule("update") },
    });
    await site.open(`approvals/${wrapOf(held).accessor}`, lee.token);
    await sees(`− ${rule("read")} + ${rule("update")}`);
    await expect
      .poll(rows("Changes of access"))
      .toContainEqual(expect.stringMatching(/^mia .*gains update loses read$/));
    expect(await stored("shop")).toBe(rule("read"));
  });

  it("makes a person a member for a time", async () => {
    await site.open("approvals", mia.token);
    await sees("Nothing waits for you.", "on-call At most 4h, approved by leads");
    await press("Ask to join");
    await fill({ Reason: "my shift" });
    await confirm("Ask");
    await sees("Membership 1h from the last approval");
    await site.open("approvals", lee.token);
    await sees("You have none.");
    await press("Join on-call mia, TIME: my shift pending");
    await press("Approve");
    await sees("mia becomes a member of on-call for 1h.");
    await confirm("Approve");
    await site.open("approvals", mia.token);
    await sees("member for 60 more minutes", "Join on-call mia, TIME: my shift done");
  });

  it("cannot come from a token without a person", async () => {
    await site.open("approvals");
    await sees("This token belongs to no person");
  });
});

describe("the open settings", () => {
  it("are shown with their commands", async () => {
    await site.open("access/settings");
    await sees("No setting is open.");
    await site.write("sys/auth/directory", { type: "ldap" });
    await site.write("auth/directory/config", { insecure_tls: true });
    await site.open("access/settings");
    await sees("A connection accepts any certificate");
    await sees("strongroom write auth/directory/config insecure_tls=false");
  });
});
