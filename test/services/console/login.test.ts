import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { pipeline } from "node:stream";
import { connect } from "node:tls";
import type { Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { startProvider } from "../../quick/logins/oidc-provider.ts";
import { PLAIN_HOST } from "../../support/chromium.ts";
import { PASSWORD, Slapd } from "../directory/slapd.ts";
import { browsers, button, confirm, inspect, link, logIn, logInAs, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const MINUTE = 60_000;
const slapd = new Slapd([]);
const newPage = browsers();
const nodes = consoleCluster(1, async ({ api }) => {
  await api("POST", "secret/data/app", { data: { password: "hunter2" } });
  await api("POST", "sys/policies/acl/app", { policy: 'path "secret/data/app" { capabilities = ["read", "update"] }' });
  await api("POST", "sys/mounts/ssh", { type: "ssh" });
  await api("POST", "sys/policies/acl/signer", { policy: 'path "ssh/sign/web" { capabilities = ["update"] }' });
  await api("POST", "sys/auth/userpass", { type: "userpass" });
  await api("POST", "auth/userpass/users/eli", { password: "eli's", token_policies: "app,signer" });
  await api("POST", "auth/userpass/users/ann", { password: "ann's", token_policies: "app" });
  await api("POST", "auth/userpass/users/bob", { password: "bob's", token_policies: "app" });
  await api("POST", "sys/policies/acl/issuer", {
    policy: 'path "auth/token/create*" { capabilities = ["update", "sudo"] }',
  });
  await api("POST", "auth/userpass/users/dee", { password: "dee's", token_ttl: "1h" });
  const { entity_id } = (await api("POST", "auth/userpass/login/dee", { password: "dee's" })).auth;
  await api("POST", "identity/group", { name: "issuers", policies: ["issuer"], member_entity_ids: [entity_id] });
  await api("POST", "auth/userpass/users/cy", {
    password: "cy's",
    token_policies: "app",
    token_type: "batch",
    token_ttl: "10m",
  });
});
const { api, url, tokenWith } = nodes;

async function tokenOf(page: Page): Promise<string> {
  await button(page, "Log out").waitFor();
  return JSON.parse(await page.evaluate("Object.values(sessionStorage)[0]")).token;
}

const isValid = (token: string) =>
  api("GET", "auth/token/lookup-self", undefined, token).then(
    () => true,
    () => false,
  );

describe("the first page", () => {
  it("is under 200 KB with all that it loads, and all of that is from the node", async () => {
    const page = await newPage();
    await page.goto(url(""));
    await button(page, "Log in").waitFor();
    await page.evaluate("document.fonts.ready.then(() => true)");
    const loaded = await page.evaluate<[string, number][]>(
      "performance.getEntries().filter((e) => 'transferSize' in e).map((e) => [e.name, e.transferSize])",
    );
    expect(new Set(loaded.map(([name]) => new URL(name).origin))).toEqual(new Set([new URL(url("")).origin]));
    const bytes = loaded.reduce((sum, [, size]) => sum + size, 0);
    expect(bytes).toBeGreaterThan(50_000);
    expect(bytes).toBeLessThan(200_000);
    await button(page, "Password").click();
    await inspect(page, "login");

    // A user who is logged in begins at the start page, in a browser that has nothing cached.
    const session = await logInAs(page, "eli")
      .then(() => tokenOf(page))
      .then(() => page.evaluate("JSON.stringify(sessionStorage)"));
    const fresh = await newPage();
    await fresh.addInitScript(`Object.assign(sessionStorage, ${String(session)})`);
    await fresh.goto(url(""), { waitUntil: "networkidle" });
    await link(fresh, "secret/app").waitFor();
    await sees(fresh, /from ssh\//);
    expect(
      await fresh.evaluate("performance.getEntries().reduce((sum, e) => sum + (e.transferSize ?? 0), 0)"),
    ).toBeLessThan(200_000);
  });
});

describe("a login", () => {
  it("by password lasts through a reload and a new tab, and a logout revokes its token and ends all tabs", async () => {
    const page = await newPage();
    await page.goto(url("secrets/secret/app"));
    await logInAs(page, "ann", "wrong");
    await sees(page, /invalid username or password/i);
    await logInAs(page, "ann");
    const token = await tokenOf(page);
    await page.reload();
    await button(page, "Edit").click();
    await page.getByLabel("Value of password").fill("ann's draft");
    const tab = await page.context().newPage();
    await tab.goto(url("secrets/secret/app"));
    await button(tab, "Edit").waitFor();
    await button(tab, "Log out").click();
    await sees(page, "You are logged out");
    await expect.poll(() => isValid(token)).toBe(false);
    expect(await page.evaluate("sessionStorage.length")).toBe(0);
    await logInAs(page, "ann");
    await button(page, "Edit").waitFor();
  });

  it("by token leaves the token valid, and ends when it is revoked", async () => {
    const token = await tokenWith("bare", 'path "secret/data/app" { capabilities = ["read"] }', {
      no_default_policy: true,
    });
    const page = await newPage();
    await logIn(page, url("secrets/secret/app"), token);
    await button(page, "Show password").waitFor();
    await button(page, "Log out").click();
    await logIn(page, url("secrets/secret/app"), token);
    await button(page, "Show password").waitFor();
    // An open page reads again by itself, and could end the login before the new load does.
    await page.goto("about:blank");
    await api("POST", "auth/token/revoke", { token });
    await page.goto(url("secrets/secret/app"));
    await sees(page, "Your token has expired or was revoked");
    await page.getByLabel("Token", { exact: true }).fill(token);
    await page.keyboard.press("Enter");
    await sees(page, "This token is not valid here");
  });

  it("looks at a wrapping token without spending it, and unwraps it on request", async () => {
    const wrapped = async (method: "GET" | "POST", path: string): Promise<string> => {
      const body = method === "POST" ? { body: '{"policies":["app"],"display_name":"wrapped"}' } : {};
      const response = await nodes.cluster.request(0, { method, path, ...body, wrapTtl: "5m" });
      return JSON.parse(response.text).wrap_info.token;
    };
    const page = await newPage();
    const paste = (token: string) => page.getByLabel("Token", { exact: true }).pressSequentially(`${token}\n`);
    const secret = await wrapped("GET", "secret/data/app");
    await page.goto(url(""));
    await paste(secret);
    await sees(page, "secret/data/app");
    await inspect(page, "wrapping-token");
    await button(page, "Leave it wrapped").click();
    await paste(secret);
    await button(page, "Unwrap").click();
    await button(page, "Show password").click();
    await sees(page, "hunter2");
    await button(page, "Close").click();
    await paste(await wrapped("POST", "auth/token/create"));
    await button(page, "Unwrap").click();
    await button(page, "Log in with this token").click();
    await link(page, "Your token token-wrapped").waitFor();

    await button(page, "Log out").click();
    const scarce = (await api("POST", "auth/token/create", { policies: ["app"], num_uses: 2 })).auth.client_token;
    await paste(scarce);
    await sees(page, "Looking at it took one, which leaves 1.");
    await api("GET", "secret/data/app", undefined, scarce);
  });

  it("by LDAP in a namespace asks for the second factor", async () => {
    await api("POST", "sys/namespaces/team");
    await api("POST", "team/sys/auth/corp", { type: "ldap", config: { listing_visibility: "unauth" } });
    await api("POST", "team/auth/corp/config", slapd.loginConfig);
    const { entity_id } = (await api("POST", "team/auth/corp/login/ada", { password: PASSWORD })).auth;
    const { method_id } = (await api("POST", "team/identity/mfa/method/totp", { issuer: "Example" })).data;
    const enrolment = await api("POST", "team/identity/mfa/method/totp/admin-generate", { method_id, entity_id });
    await api("POST", "team/identity/mfa/login-enforcement/all", {
      mfa_method_ids: [method_id],
      auth_method_types: ["ldap"],
    });
    await api("POST", "sys/mounts/totp", { type: "totp" });
    await api("POST", "totp/keys/phone", { url: enrolment.data.url });

    const page = await newPage();
    await page.goto(url("?namespace=team"));
    await page.getByRole("button", { name: "LDAP", pressed: true }).waitFor();
    await logInAs(page, "ada", PASSWORD, "LDAP");
    await page.getByLabel("Authenticator app code").fill("12345");
    await page.keyboard.press("Enter");
    await page.getByRole("alert").waitFor();
    await inspect(page, "second-factor");
    await page.getByLabel("Authenticator app code").fill(String((await api("GET", "totp/code/phone")).data.code));
    await page.keyboard.press("Enter");
    await link(page, "Your token ada").waitFor();
    await page.waitForURL(url("?namespace=team"));
  });

  it("by OIDC ends in the same tab, at the link where it began", async () => {
    const callback = url("vault/auth/oidc/oidc/callback");
    await api("POST", "sys/auth/oidc", { type: "oidc" });
    await api("POST", "auth/oidc/config", { ...(await startProvider([callback])), default_role: "staff" });
    await api("POST", "auth/oidc/role/staff", {
      user_claim: "sub",
      allowed_redirect_uris: [callback],
      token_policies: "app",
    });
    const page = await newPage();
    await page.goto(url("secrets/secret/app?version=1"));
    await button(page, "OIDC").click();
    await button(page, "Continue to your provider").click();
    await page.locator("[name=login]").fill("ada");
    await page.locator("[name=password]").fill("any");
    await page.keyboard.press("Enter");
    await button(page, "Continue").click();
    await sees(page, "This is version 1");
    expect([page.url(), page.context().pages().length]).toEqual([url("secrets/secret/app?version=1"), 1]);

    await button(page, "Log out").click();
    await sees(page, "You are logged out.");
    await page.goto(`${callback}?state=foreign&code=foreign`);
    await sees(page, "This tab has not started that login");
  });
});

describe("the end of a login", () => {
  async function editing(username: string): Promise<Page> {
    const page = await newPage();
    await page.clock.install();
    await page.goto(url("secrets/secret/app"));
    await logInAs(page, username);
    await button(page, "Edit").click();
    await page.getByLabel("Value of password").fill("draft");
    return page;
  }

  it("comes after a warning when the user is idle, and another user gets no draft", async () => {
    const page = await editing("ann");
    const token = await tokenOf(page);
    await page.clock.fastForward(14 * MINUTE);
    await sees(page, "You are idle");
    await page.keyboard.type("!");
    // The page notes the key in a timer, which the jump of the clock must not overtake.
    await page.getByText("You are idle").first().waitFor({ state: "hidden" });
    await page.clock.fastForward(14 * MINUTE);
    await sees(page, "You are idle");
    await page.clock.fastForward(2 * MINUTE);
    await sees(page, "Your login ended because you were idle");
    await expect.poll(() => isValid(token)).toBe(false);
    await logInAs(page, "bob");
    await button(page, "Edit").waitFor();
  });

  /** Dee, whose login lasts an hour, issues a token for 8 hours. */
  async function issuing() {
    const page = await newPage();
    await page.clock.install();
    await page.goto(url("token"));
    await logInAs(page, "dee");
    const token = await tokenOf(page);
    const { accessor } = (await api("GET", "auth/token/lookup-self", undefined, token)).data;
    const child = (await api("POST", "auth/token/create", { ttl: "8h", display_name: "job" }, token)).auth.client_token;
    return { page, token, accessor, child };
  }

  it("when the user is idle keeps what the login has issued, for as long as that lasts", async () => {
    const { page, token, accessor, child } = await issuing();
    await page.clock.fastForward(16 * MINUTE);
    await sees(page, "Your login ended because you were idle");
    await page.getByRole("button", { name: "Password", pressed: true }).waitFor();
    await expect.poll(() => isValid(token)).toBe(false);
    expect(await isValid(child)).toBe(true);
    expect((await api("POST", "auth/token/lookup-accessor", { accessor })).data.ttl).toBeGreaterThan(7 * 3600);
  });

  it("by a logout lists what the login has issued, and asks whether that ends too", async () => {
    for (const keeps of [true, false]) {
      const { page, token, child } = await issuing();
      await button(page, "Log out").click();
      await sees(page.getByRole("dialog"), "token-job");
      if (keeps) await inspect(page, "logout");
      await confirm(page, "Cancel");
      expect(await isValid(token)).toBe(true);
      await button(page, "Log out").click();
      await confirm(page, keeps ? "Log out and keep them" : "Log out and end them");
      await expect.poll(() => isValid(token)).toBe(false);
      expect(await isValid(child)).toBe(keeps);
    }
  });

  it("does not concern a token for an application, unlike a child", async () => {
    const { page } = await issuing();
    const issue = async (run: () => Promise<void>) => {
      await page.getByRole("combobox", { name: "Policies" }).fill("app");
      await page.getByRole("option").first().click();
      const response = page.waitForResponse(/auth\/token\/create(?:-orphan)?$/);
      await run();
      return (await (await response).json()).auth;
    };
    await link(page, "Create a token for an application").click();
    const orphan = await issue(() => button(page, "Create a token for an application").click());
    expect(orphan).toMatchObject({ orphan: true, policies: ["app", "default"] });
    await page.goto(url("logins/token/?run=update+create"));
    const child = await issue(() =>
      button(page, "Run")
        .click()
        .then(() => confirm(page, "Run")),
    );
    expect(child).toMatchObject({ orphan: false, policies: ["app", "default"] });
    await sees(page, "This ends earlier if your token does");
  });

  it("comes after a warning when the token runs out, and the draft survives the next login", async () => {
    const page = await editing("cy");
    await page.clock.fastForward(8.1 * MINUTE);
    await sees(page, "Your token ends within two minutes");
    await page.clock.fastForward(3 * MINUTE);
    await sees(page, "Log in again to continue your edit");
    await logInAs(page, "cy");
    await button(page, "Review changes").click();
    await confirm(page, "Save");
    expect((await api("GET", "secret/data/app")).data.data).toEqual({ password: "draft" });
  });
});

describe("a page", () => {
  it("says when its node is away or sealed, and continues with its draft", async () => {
    const page = await newPage();
    await logIn(page, url("secrets/secret/app"), nodes.cluster.rootToken);
    await button(page, "Edit").click();
    await page.getByLabel("Value of password").fill("patient");
    await nodes.cluster.kill(0);
    await sees(page, "Disconnected");
    await inspect(page, "disconnected");
    await nodes.cluster.restart(0);
    await link(page, "Go to the ceremony room").waitFor();
    await inspect(page, "sealed");
    await nodes.cluster.openNode(0);
    await nodes.cluster.waitUntilServing(0);
    expect(await page.getByLabel("Value of password").inputValue()).toBe("patient");
  });

  it("copies when it is served by plain HTTP from another host than localhost", async () => {
    const proxy = await plainProxy();
    const page = await newPage({ permissions: ["clipboard-read"] });
    await logIn(page, `http://${PLAIN_HOST}:${proxy}/ui/secrets/secret/app?version=1`, nodes.cluster.rootToken);
    expect(await page.evaluate("isSecureContext")).toBe(false);
    await button(page, "Copy password").click();
    await page.goto(url(""));
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe("hunter2");
  });
});

/** Returns a port that passes plain connections to the node's TLS listener, as a careless load balancer would. */
async function plainProxy(): Promise<number> {
  const target = {
    host: "127.0.0.1",
    port: Number(new URL(url("")).port),
    ca: readFileSync(nodes.cluster.caCertificateFile),
  };
  const server = createServer((socket) => pipeline(socket, connect(target), socket, () => socket.destroy()));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
