import { authOf, wrapOf } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  copied,
  facts,
  fill,
  key,
  labels,
  menu,
  notices,
  press,
  rows,
  sees,
  shows,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";

const isValid = (token: string) =>
  site.read("auth/token/lookup-self", { token }).then(
    () => true,
    () => false,
  );

async function logIn(name: string, page = "token"): Promise<void> {
  await site.open(page, null);
  await press("Password");
  await fill({ Username: name, Password: `${name}'s` });
  await press("Log in");
}

const site: Site = new Site(async () => {
  await site.write("secret/data/shop/db", { data: { password: "tiger" } });
  await site.write("secret/data/shop/old/db-backup", { data: { a: "1" } });
  await site.write("secret/data/other/db", { data: { a: "1" } });
  await site.write("sys/mounts/pki", { type: "pki" });
  await site.write("pki/roles/web", { allow_any_name: true });
  await site.policy("shop", {
    "secret/data/shop/*": "read update",
    "secret/data/shop/hidden": "deny",
    "secret/metadata/shop/*": "list",
    "pki/issue/web": "update",
    "auth/token/create": "update",
  });
  await site.person("mia", ["shop"]);
});

describe("the login", () => {
  it("refuses a wrong token, and leads to the page that was asked for", async () => {
    await site.open("secrets/secret/shop/db", null);
    await fill({ Token: "hvs.wrong" });
    await press("Log in");
    await shows(notices, ["This token is not valid here. It may be mistyped, expired or of another namespace."]);
    await fill({ Token: await site.tokenWith({ "secret/data/a": "read" }, { num_uses: 5 }) });
    await press("Log in");
    await sees("This token has too few uses for the console.");
    await fill({ Token: ` ${site.node.rootToken} ` });
    await press("Log in");
    await sees("Version 1");
    await press("Log out");
    await shows(notices, ["You are logged out."]);
    expect(await isValid(site.node.rootToken)).toBe(true);
  });

  it("by password shows what the token may do, and revokes it at the logout", async () => {
    await logIn("mia");
    await shows(
      facts,
      expect.objectContaining({
        Ends: "TIME, TIME, or when you log out",
        From: "auth/userpass/login/mia",
        Policies: "default",
        "From your person and groups": "shop",
      }),
    );
    await shows(menu, ["Start", "Secrets", "Engines", "Approvals", "Access"]);
    await fill({ "Search rules": "secret/data" });
    await shows(rows("Rules"), ["secret/data/shop/* | read, update", "secret/data/shop/hidden | deny"]);
    await press("Renew");
    await shows(notices, [expect.stringMatching(/^The token (?:is renewed|has gained no time)/)]);
    const token = await copied("the token");
    await press("Log out");
    await shows(labels, ["Username", "Password", "Namespace", "Mount path"]);
    await shows(() => isValid(token), false);
  });

  it("is ended by the server unless the page reports activity, but not that of a pasted token", async () => {
    const logoutOf = async (token: string) => (await site.read("auth/token/lookup-self", { token }))["logout_time"];
    await logIn("mia");
    const token = await copied("the token");
    await expect.poll(() => logoutOf(token)).toBeDefined();
    await site.write("auth/token/logout-after", { ttl: 300 }, { token });
    const soon = String(await logoutOf(token));
    vi.setSystemTime(Date.now() + 120_000);
    onTestFinished(() => void vi.useRealTimers());
    await press("Access");
    await key("Shift");
    await expect
      .poll(async () => Date.parse(String(await logoutOf(token))))
      .toBeGreaterThan(Date.parse(soon) + 600_000);
    await site.open("token");
    expect(await logoutOf(site.node.rootToken)).toBeUndefined();
  });

  it.each([
    ["keep", true],
    ["end", false],
  ])("asks before a logout whether to %s the tokens that it has issued", async (verb, lasts) => {
    await logIn("mia");
    const token = await copied("the token");
    const child = authOf(
      await site.node.call("update", "auth/token/create", { token, body: { display_name: "ci" } }),
    ).token;
    await press("Log out");
    await shows(rows("Issued by this login"), ["Token token-ci , until TIME"]);
    expect(notices()).toEqual([]);
    await confirm(`Log out and ${verb} them`);
    await shows(() => isValid(token), false);
    expect(await isValid(child)).toBe(lasts);
  });

  it("keeps a draft when the token is revoked, for the same person's next login", async () => {
    await logIn("mia");
    const token = await copied("the token");
    await press("Start");
    await press("secret/shop/");
    await press("db");
    await press("Edit");
    await fill({ "Value of password": "draft" });
    await site.write("auth/token/revoke", { token });
    await press("Start");
    await shows(notices, ["Your token has expired or was revoked. Log in again to continue your edit."]);
    await fill({ Username: "mia", Password: "mia's" });
    await press("Log in");
    await press("secret/shop/");
    await press("db");
    await press("Review changes");
    await fill({ "Show values": true });
    await sees("−tiger +draft");
  });

  it("asks for the code of an authenticator app", async () => {
    const { id } = await site.person("tom");
    const { method_id } = await site.write("identity/mfa/method/totp", { issuer: "Shop" });
    const { url } = await site.write("identity/mfa/method/totp/admin-generate", { method_id, entity_id: id });
    await site.write("identity/mfa/login-enforcement/tom", { mfa_method_ids: [method_id], identity_entity_ids: [id] });
    await site.write("sys/mounts/totp", { type: "totp" });
    await site.write("totp/keys/phone", { url });
    await logIn("tom", "");
    await shows(labels, ["Authenticator app code"]);
    expect([title(), notices()]).toEqual(["Confirm that it is you", []]);
    await fill({
      "Authenticator app code": String((await site.read("totp/code/phone"))?.["code"]).replace(/^.../, "$& "),
    });
    await press("Continue");
    await sees("What tom can do.", "Nothing is shared with you yet.", "None yet.");
  });

  it("asks a person who is not enrolled for no code, and says who can help", async () => {
    const { id } = await site.person("una");
    const { method_id } = await site.write("identity/mfa/method/totp", { issuer: "Bank" });
    await site.write("identity/mfa/login-enforcement/una", { mfa_method_ids: [method_id], identity_entity_ids: [id] });
    await logIn("una", "");
    await sees("you are not enrolled. Ask an administrator");
    expect(labels()).toEqual([]);
  });

  it("does not spend a wrapping token unasked", async () => {
    const wrapped = wrapOf(
      await site.node.call("update", "auth/token/create", { body: { display_name: "new" }, wrapTtlSeconds: 600 }),
    );
    await site.open("", null);
    for (const verb of ["Leave it wrapped", "Unwrap"]) {
      await fill({ Token: wrapped.token });
      await press("Log in");
      await shows(facts, { "Response of": "auth/token/create", Wrapped: "TIME", Expires: "TIME" });
      await press(verb);
    }
    await press("Log in with this token");
    await sees("What token-new can do.");
  });

  it("refuses a provider's answer that this tab has not asked for", async () => {
    await site.open("vault/auth/oidc/oidc/callback?state=a&code=b", null);
    await shows(notices, ["This tab has not started that login. Log in again."]);
    expect(address()).toBe("login");
  });
});

describe("the tabs of a browser", () => {
  /** Asks for the login as a new tab does. The result sends it back with changes. */
  async function otherTab() {
    const channel = new BroadcastChannel("strongroom-session");
    onTestFinished(() => channel.close());
    const messages: { session?: { token: string; expiresAtMs: number }; ended?: string }[] = [];
    channel.onmessage = ({ data }) => messages.push(data);
    channel.postMessage({ ask: true });
    await shows(() => messages.length > 0, true);
    const session = messages[0]?.session;
    return {
      messages,
      session,
      send: (changes: object) => channel.postMessage({ session: { ...session, ...changes } }),
    };
  }

  it("share a login, which ends in all of them after a warning when the user is idle", async () => {
    await logIn("mia");
    const token = await copied("the token");
    const { messages, session, send } = await otherTab();
    expect(session?.token).toBe(token);
    send({ activeAtMs: Date.now() - 13.1 * 60_000 });
    await sees("You are idle, so your login ends within two minutes.");
    await key("Shift");
    await shows(notices, []);
    send({ activeAtMs: Date.now() - 15 * 60_000 });
    await shows(notices, ["Your login ended because you were idle."]);
    await shows(() => messages.at(-1), { ended: "idle" });
    await shows(() => isValid(token), false);
  });

  it("renew the token when that is due, and end the login with it", async () => {
    await site.open("token", await site.tokenWith({ "secret/data/a": "read" }, { ttl: "1h" }));
    const { messages, send } = await otherTab();
    send({ renewAtMs: 0, expiresAtMs: Date.now() + 600_000 });
    await shows(() => messages.length, 3);
    expect(messages[2]?.session?.expiresAtMs).toBeGreaterThan(Date.now() + 1_800_000);
    send({ expiresAtMs: 0 });
    await shows(notices, ["Your token has expired or was revoked."]);
  });
});

describe("the page of the token", () => {
  it("changes the password, and ends the other logins", async () => {
    const { token } = await site.person("ida");
    await logIn("ida");
    await press("Change password");
    await fill({
      "Old password": "ida's",
      "New password": "another password",
      "Also revoke the leases of my other logins (1 now)": true,
    });
    await shows(commands, ["password change -end-other-logins"]);
    await confirm("Change");
    await shows(notices, ["Your password is changed."]);
    await shows(() => isValid(token), false);
    await site.write("auth/userpass/login/ida", { password: "another password" });
  });

  it("warns that the token ends soon, and revokes it", async () => {
    const token = await site.tokenWith({ "secret/data/a": "read" }, { ttl: "110s", renewable: false });
    await site.open("token", token);
    await shows(actions, ["Revoke"]);
    await sees("Your token ends within two minutes and cannot be renewed.");
    await press("Revoke");
    await confirm("Revoke");
    await shows(notices, ["You are logged out."]);
    expect(await isValid(token)).toBe(false);
  });

  it("says what a token that may not read its rules lacks", async () => {
    await site.open("", await site.tokenWith({ "sys/internal/ui/resultant-acl": "deny" }));
    await sees("Your token may not read its own rules");
    await press("Your token token");
    await shows(notices, [
      "To show its details, the token needs read on auth/token/lookup-self, which the default policy has.",
    ]);
    expect(text()).not.toContain("What it may do");
  });
});

describe("the start page and the search", () => {
  it("offer what the token's rules name", async () => {
    await logIn("mia", "");
    await shows(rows("Your folders"), ["secret/shop/"]);
    await shows(rows("Credentials you can get"), [expect.stringMatching(/^web .* from pki\/$/)]);
    expect(text()).not.toMatch(/cluster|Set up|No role|Not all/);
    await key("/");
    await fill({ "Name to find": "db" });
    await shows(rows("Results"), ["secret/shop/db", "secret/shop/old/db-backup"]);
    await sees("2 matches among the names that your token can list or that its rules give.");
    await key("ArrowDown", "Name to find");
    await key("Enter", "Name to find");
    await shows(address, "secrets/secret/shop/old/db-backup");
  });

  it("find a secret by the name of a key", async () => {
    await site.put("pay/env", { STRIPE_KEY: "1" });
    await site.open("");
    await sees("1 of 1 serving");
    await press("Search everything /");
    await fill({ "Name to find": "stripe", "Also search the names of keys": true });
    await shows(rows("Results"), ["secret/pay/env STRIPE_KEY"]);
  });

  it("find people, roles, policies and pages for root", async () => {
    await site.open("");
    await sees("1 of 1 serving", "Set up something new");
    await press("Search everything /");
    await expect.poll(rows("Results")).toEqual(menu());
    await fill({ "Name to find": "mia" });
    await shows(rows("Results"), ["mia auth/userpass/", "mia userpass-mia"]);
    await fill({ "Name to find": "nothing" });
    await sees("No match among");
    await fill({ "Name to find": "shop" });
    await shows(rows("Results"), [
      "secret/shop/",
      "secret/shop/old/",
      "secret/shop/db",
      "secret/shop/old/db-backup",
      "shop",
    ]);
    await press("shop");
    await sees('"pki/issue/web"');
    expect(address()).toBe("access/policies/shop");
  });

  it("lead from a bookmark of Vault's console to the page here", async () => {
    await site.open("vault/secrets/secret/show/shop/db?version=1");
    await shows(address, "secrets/secret/shop/db?version=1");
    await logIn("mia", "vault/secrets/secret/kv/shop%2Fold%2Fdb-backup/details?version=1");
    await shows(address, "secrets/secret/shop/old/db-backup?version=1");
    await site.open("nowhere");
    await sees("This page does not exist");
  });
});
