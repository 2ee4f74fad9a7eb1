import { codeOf, fromBase32, periodAt } from "@strongroom/logical";
import type { Locator, Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { browsers, button, confirm, inspect, link, logIn, pressByKeyboard, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const SHOP = 'path "secret/data/shop/*" { capabilities = ["read"] }';
const GENERATED = /entity_[0-9a-f]{8}|[0-9a-f]{8}-[0-9a-f]{4}-/;

const newPage = browsers();
const nodes = consoleCluster(3, async () => {
  await api("POST", "sys/policies/acl/shop", { policy: SHOP });
  await api("POST", "sys/auth/userpass", { type: "userpass" });
  for (const name of ["db", "vendor"]) await api("POST", `secret/data/shop/${name}`, { data: { password: "first" } });
  await api("POST", "secret/rotation/shop/db", { period: "720h", key: "password" });
});
const { api, url, tokenWith } = nodes;

async function user(name: string, policies: string[] = [], namespace = "") {
  await api("POST", `${namespace}auth/userpass/users/${name}`, { password: "pw", token_policies: policies });
  return (await api("POST", `${namespace}auth/userpass/login/${name}`, { password: "pw" })).auth;
}

async function stored(path: string): Promise<Record<string, unknown>> {
  return (await api("GET", path)).data;
}

/** Logs in at the start page and follows the menu. */
async function open(section: string, token = nodes.cluster.rootToken, query = ""): Promise<Page> {
  const page = await newPage();
  await logIn(page, url(query), token);
  await link(page.getByRole("navigation", { name: "Sections" }), section).click();
  return page;
}

/** Chooses a reference by keyboard. */
async function pick(page: Page, label: string, text: string): Promise<void> {
  await page.getByRole("combobox", { name: label, exact: true }).fill(text);
  await page.getByRole("option").first().waitFor();
  await page.keyboard.press("Enter");
}

/** Lets another administrator write after the page has read the object for its own next write. */
async function overtake(page: Page, path: string, body: object): Promise<void> {
  let isFirst = true;
  await page.route("**/v1/identity/**", async (route) => {
    if (route.request().method() === "POST" && isFirst) {
      isFirst = false;
      await api("POST", path, body);
    }
    await route.continue();
  });
}

function row(within: Page | Locator, name: RegExp): Locator {
  return within.getByRole("row", { name });
}

describe("people and groups", () => {
  it("are found and joined by name, and two administrators do not undo each other", async () => {
    const [mia, tom, eve] = [await user("mia"), await user("tom"), await user("eve")];
    await api("POST", `identity/entity/id/${eve.entity_id}`, { name: "<b>Eve</b>" });
    const page = await open("People");
    await link(page, "userpass-mia").waitFor();
    await sees(page, "<b>Eve</b>");
    await inspect(page, "people");

    await api("POST", "identity/entity", { name: "bob", policies: ["own"] });
    await button(page, "New person").click();
    await page.getByLabel("Name", { exact: true }).fill("Bob");
    await pick(page, "Policies", "shop");
    await button(page, "Create").click();
    await sees(page, "This name is taken.");
    expect(await stored("identity/entity/name/bob")).toMatchObject({ name: "bob", policies: ["own"] });
    await button(page, "Cancel").click();

    await link(page, "Groups").click();
    await button(page, "New group").press("Enter");
    await page.getByLabel("Name", { exact: true }).fill("<i>on call");
    await page.getByRole("combobox", { name: "Policies" }).fill("shop, later");
    await sees(page, "2 entries; later does not exist yet");
    await inspect(page, "picker-commas");
    await page.keyboard.press("Enter");
    await confirm(page, "Create");
    expect(await stored("identity/group/name/<i>on call")).toMatchObject({ policies: ["later", "shop"] });
    await button(page, "Edit policies").click();
    await button(page, "Remove later").click();
    await confirm(page, "Save");
    await button(page, "Add members").press("Enter");
    await page.getByRole("combobox", { name: "People" }).fill("mi");
    await page.getByRole("option", { name: "userpass-mia" }).waitFor();
    await inspect(page, "picker");
    for (const key of ["Escape", "ArrowDown", "Enter"]) await page.keyboard.press(key);
    const group = "identity/group/name/<i>on call";
    await overtake(page, group, { member_entity_ids: [tom.entity_id] });
    await confirm(page, "Add");
    expect(await stored(group)).toMatchObject({
      policies: ["shop"],
      member_entity_ids: [mia.entity_id, tom.entity_id].sort(),
    });

    await button(page, "Add members").click();
    await pick(page, "People", "userpass-eve");
    await button(page, "For a limited time").click();
    await confirm(page, "Add");
    await row(page, /<b>Eve<\/b> until/).waitFor();
    await inspect(page, "group");
    expect(await page.getByRole("table", { name: "Members" }).innerText()).not.toMatch(GENERATED);
    for (const name of ["<b>Eve</b>", "userpass-tom"]) {
      await button(page, `Remove ${name}`).click();
      await confirm(page, "Remove");
    }
    expect(await stored(group)).not.toHaveProperty("temporary_members");
    expect(await stored(group)).toMatchObject({ member_entity_ids: [mia.entity_id] });

    await api("GET", "secret/data/shop/vendor", undefined, mia.client_token);
    await link(page, "userpass-mia").click();
    await row(page, /<i>on call shop/).waitFor();
    await row(page, /mia auth\/userpass\//).waitFor();
    await button(page, "Edit details").click();
    await button(page, "Add metadata").click();
    await page.getByLabel("Key 1", { exact: true }).fill("desk");
    await page.getByLabel("Value 1").fill("4");
    await overtake(page, `identity/entity/id/${mia.entity_id}`, { metadata: { floor: "2" } });
    await confirm(page, "Save");
    expect((await stored(`identity/entity/id/${mia.entity_id}`))["metadata"]).toEqual({ desk: "4", floor: "2" });
    await inspect(page, "person");
    await link(page.getByRole("main"), "Access").click();
    await row(page, /secret\/shop\/\* shop, line 1.*from group <i>on call/).waitFor();
    await inspect(page, "person-access");
    await link(page, "Activity").click();
    await row(page, /userpass-mia.* read secret\/shop\/vendor/).waitFor();

    await page.goto(url("access/groups/%3Ci%3Eon%20call"));
    await button(page, "Delete").click();
    await page.getByLabel("Type <i>on call to confirm").fill("<i>on call");
    await confirm(page, "Delete");
    await sees(page, "There are none yet");
  });

  it("get a directory group and a second factor in a namespace", async () => {
    await api("POST", "sys/namespaces/team");
    await api("POST", "team/sys/auth/userpass", { type: "userpass" });
    await api("POST", "team/sys/auth/corp", { type: "ldap" });
    const ann = await user("ann", [], "team/");
    const page = await open("People", nodes.cluster.rootToken, "?namespace=team");
    await link(page, "Groups").click();
    await button(page, "New group").click();
    await page.getByLabel("Name", { exact: true }).fill("staff");
    await button(page, "From a directory").click();
    await confirm(page, "Create");
    await button(page, "Map a directory group").click();
    await pick(page, "Login method", "corp");
    await page.getByLabel("Name in the directory").fill("engineers");
    await confirm(page, "Add");
    expect((await stored("team/identity/group/name/staff"))["alias"]).toMatchObject({
      name: "engineers",
      mount_path: "auth/corp/",
    });

    await link(page, "Groups").click();
    await link(page, "MFA").click();
    await button(page, "Add method").click();
    await page.getByLabel(/^issuer/i).fill("Shop");
    await inspect(page, "mfa-method");
    await confirm(page, "Save");
    await button(page, "Add enforcement").click();
    await page.getByLabel("Name", { exact: true }).fill("everyone");
    await pick(page, "Methods", "Shop");
    await pick(page, "Logins", "userpass");
    await pick(page, "People", "ann");
    await confirm(page, "Save");
    await row(page, /everyone.*auth\/userpass\/.*userpass-ann.*namespaces below Shop/).waitFor();
    await inspect(page, "mfa");
    const enforcement = "team/identity/mfa/login-enforcement/everyone";
    await button(page, "Edit everyone").click();
    await pick(page, "Types of logins", "ldap");
    await overtake(page, enforcement, { auth_method_types: "userpass" });
    await confirm(page, "Save");
    expect(await stored(enforcement)).toMatchObject({ auth_method_types: ["userpass", "ldap"] });
    await link(page, "userpass-ann").click();
    await sees(page, "enforced, not enrolled");
    await button(page, "Enrol").click();
    await button(page.getByRole("dialog"), "Enrol").click();
    await page.getByRole("img", { name: "QR code" }).waitFor();
    await button(page, "Done").click();
    await sees(page, /^enrolled$/);
    expect(await stored(`team/identity/mfa/enrolment/${ann.entity_id}`)).toMatchObject({
      methods: [{ enrolled: true }],
    });

    // Only the root namespace has audit devices.
    await page.goto(url("audit/devices?namespace=team"));
    await sees(page, "The newest 200 requests");
  });

  it("come in pages, and are searched beyond the first", async () => {
    await api("POST", "sys/namespaces/crowd");
    const create = async (index: number) =>
      (await api("POST", "crowd/identity/entity", { name: `p${1000 + index}` })).data.id;
    // On a busy machine, the last of 130 handshakes at once would pass the listener's limit.
    const ids = [];
    for (let first = 0; first < 130; first += 10)
      ids.push(...(await Promise.all(Array.from({ length: 10 }, (_, index) => create(first + index)))));
    await api("POST", "crowd/identity/group", { name: "all", member_entity_ids: ids.slice(0, -1) });
    const page = await open("People", nodes.cluster.rootToken, "?namespace=crowd");
    await sees(page, "100 of 130");
    await inspect(page, "people-paged");
    await button(page, "Show more").click();
    await sees(page, "130 in all");
    await page.getByRole("searchbox", { name: "Search people" }).pressSequentially("p1128\n");
    await page.getByRole("heading", { name: "p1128" }).waitFor();

    await link(page, "all").click();
    await page.getByRole("searchbox", { name: "Search members" }).fill("p1127");
    await link(page, "p1127").waitFor();
    await button(page, "Add members").click();
    await pick(page, "People", "p112");
    await button(page.getByRole("dialog"), "Remove p1129").waitFor();
    await confirm(page, "Add");
    await button(page, "Search everything").click();
    await page.getByRole("combobox").fill("p1");
    await sees(page, "6 of 130");
    await page.getByRole("combobox").fill("p1129");
    await page.getByRole("option", { name: "p1129" }).waitFor();
  });

  it("are offered to the owner of one group only as far as its rules go", async () => {
    const lou = await user("lou");
    const { id } = (await api("POST", "identity/group", { name: "guests" })).data as unknown as { id: string };
    await api("POST", "identity/group", { name: "admins" });
    const owner = await tokenWith(
      "owner",
      `path "identity/+/id" { capabilities = ["list"] }
      path "identity/group/id/${id}" {
        capabilities = ["read", "update"]
        allowed_parameters = { member_entity_ids = [] }
      }`,
    );
    const page = await open("People", owner);
    await sees(page, "userpass-lou");
    await link(page, "Groups").click();
    await sees(page, "admins");
    const offered = page.getByRole("main").locator("a, button:not(.quiet)");
    expect(await offered.allInnerTexts()).toEqual(["Guide", "People", "Groups", expect.stringMatching(/^guests/)]);
    await page.getByRole("searchbox", { name: "Search groups" }).pressSequentially("gue\n");
    await button(page, "Add members").click();
    await pick(page, "People", "lou");
    await confirm(page, "Add");
    await row(page, /userpass-lou/).waitFor();
    expect(await link(page, "userpass-lou").count()).toBe(0);
    expect((await stored("identity/group/name/guests"))["member_entity_ids"]).toEqual([lou.entity_id]);

    // Rules that name only the paths by name get the generated form.
    await button(page, "Log out").click();
    const rules =
      'path "identity/+/id" { capabilities = ["list"] }\npath "identity/group/name/*" { capabilities = ["read"] }';
    await logIn(page, url("access/groups/guests"), await tokenWith("by-name", rules));
    await sees(page.locator("dd"), "userpass-lou");
    await page.locator("dd time").first().waitFor();
  });
});

describe("an incident", () => {
  it("leads from a secret to its readers, to revocation, offboarding and a new value", async () => {
    const read = (token: string, name = "db") => api("GET", `secret/data/shop/${name}`, undefined, token);
    const tokens = [];
    for (const name of ["a", "b", "c", "d", "e"]) tokens.push(await tokenWith(`app-${name}`, SHOP));
    const [busy = ""] = tokens;
    for (const token of tokens) await read(token);
    // On a busy machine, 220 handshakes at once take longer than the listener waits.
    for (let round = 0; round < 22; round++) await Promise.all(Array.from({ length: 10 }, () => read(busy)));
    const ada = await user("ada", ["shop"]);
    for (const { client_token: token } of [ada, await user("ada", ["shop"])]) await read(token);
    await read(ada.client_token, "vendor");

    const page = await open("Secrets");
    await page
      .getByRole("main")
      .getByRole("link", { name: /^secret\// })
      .first()
      .click();
    for (const name of [/^shop\/$/, /^db$/, /^Report a leak$/]) await page.getByRole("link", { name }).last().click();
    const readers = page.getByRole("table", { name: "Readers" });
    await row(readers, /token-app-a/).waitFor();
    const lines = await readers.getByRole("row").allInnerTexts();
    // The heading comes first, and then the administrator, who has just opened the secret.
    expect(lines).toHaveLength(8);
    expect(lines[2]).toMatch(/^userpass-ada.*2 tokens/s);
    expect(lines[3]).toMatch(/^token-app-a/);
    const holders = page.getByRole("table", { name: "Holders" });
    await row(holders, /token-app-a/).waitFor();
    await inspect(page, "incident");

    await page.getByRole("searchbox", { name: "Search holders" }).fill("app-a");
    await button(row(holders, /token-app-a/), "Revoke").press("Enter");
    await confirm(page, "Revoke");
    await expect(read(busy)).rejects.toThrow("403");

    await page.getByRole("searchbox", { name: "Search readers" }).fill("ada");
    await sees(page, /^1 of \d$/);
    await link(readers, "Offboard userpass-ada").press("Enter");
    await row(page, /secret\/shop\/db knows password; can rotate current/).waitFor();
    await inspect(page, "offboard-plan");
    await read(ada.client_token);
    await button(page, "Offboard now").press("Enter");
    await confirm(page, "Offboard");
    await sees(page, "Ended: userpass-ada cannot log in");
    await sees(page, "2 secrets need new values");
    await inspect(page, "offboard-result");
    await expect(read(ada.client_token)).rejects.toThrow("403");

    await link(page, "Continue").press("Enter");
    await row(readers, /userpass-ada disabled/).waitFor();
    await button(page, "Rotate now").press("Enter");
    await confirm(page, "Rotate");
    await sees(page, "The key password has a new value.");
    expect((await stored("secret/data/shop/db"))["data"]).not.toEqual({ password: "first" });

    await api("POST", "sys/mounts/db", { type: "database" });
    await page.goto(url("incident/db/creds/*"));
    await sees(page, "Replace the value in the engine that serves this path.");
  });

  it("names a node whose records could not be searched, and what a narrow token cannot see", async () => {
    const auditor = await tokenWith("auditor", 'path "sys/audit-tail" { capabilities = ["read", "sudo"] }');
    const page = await newPage();
    await logIn(page, url(""), auditor);
    await nodes.cluster.kill(1);
    await page.goto(url("incident/secret/data/shop/unread"));
    await sees(page, "The result is incomplete.");
    await sees(page, "No reader or writer in the records that were searched");
    await sees(page, "your token needs update and sudo on sys/policies/who-can");
    await inspect(page, "incident-incomplete");
  });
});

describe("an invitation", () => {
  it("leads from People to a login with a second factor, whose password its owner can change", async () => {
    await api("POST", "sys/namespaces/guests", {});
    const admin = await open("People", nodes.cluster.rootToken, "?namespace=guests");
    const invite = async (name: string): Promise<string> => {
      await pressByKeyboard(admin, button(admin, "Invite"));
      await admin.getByLabel("Name", { exact: true }).fill(name);
      await admin.keyboard.press("Enter");
      const address = await admin.getByLabel("Link", { exact: true }).inputValue();
      await confirm(admin, "Done");
      return address;
    };
    const older = await invite("Zoe");
    await api("POST", "guests/auth/userpass/users/quiet", { password: "pw" });
    await invite("max");
    await row(admin, /^quiet has a user at auth\/userpass/).waitFor();
    await inspect(admin, "newcomers");
    await button(row(admin, /^max invited/), "Withdraw").click();
    await confirm(admin, "Withdraw");
    await row(admin, /^max/).waitFor({ state: "detached" });
    const address = await invite("zoe");
    const { method_id: id } = (await api("POST", "guests/identity/mfa/method/totp", { issuer: "Shop" })).data;
    const enforcement = { mfa_method_ids: [id], auth_method_types: ["userpass"] };
    await api("POST", "guests/identity/mfa/login-enforcement/all", enforcement);

    const page = await newPage();
    const requested: string[] = [];
    page.on("request", (request) => requested.push(request.url().split("#")[0] ?? ""));
    await page.goto(older);
    await sees(page, "This link is used, replaced");
    await page.goto(address);
    await page.getByLabel("Password", { exact: true }).waitFor();
    await page.reload();
    await page.getByLabel("Password", { exact: true }).fill("correct horse");
    await button(page, "Show the key").click();
    await inspect(page, "invitation");
    const secret = fromBase32(await page.locator(".value code").innerText()) ?? new Uint8Array();
    const settings = { secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 } as const;
    await page.getByLabel("Code for Shop").fill(codeOf(settings, periodAt(settings, Date.now())));
    await page.keyboard.press("Enter");
    await button(page, "Search everything").waitFor();
    expect([page.url(), ...requested].join()).not.toContain(address.split("#")[1]);

    await page.goto(url("token?namespace=guests"));
    await button(page, "Change password").click();
    await page.getByLabel("Old password").fill("correct horse");
    await page.getByLabel("New password").fill("battery staple");
    await page.getByLabel("Also revoke the leases of my other logins").check();
    await confirm(page, "Change");
    await sees(page, "Your password is changed.");
    await api("POST", "guests/auth/userpass/login/zoe", { password: "battery staple" });
    // The login page offers the last method also after a reload, and without a public mount.
    await api("POST", "guests/sys/auth/userpass/tune", { listing_visibility: "hidden" });
    await button(page, "Log out").click();
    await page.getByRole("button", { name: "Password", pressed: true }).waitFor();
  });
});
