import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { commandAt } from "../three-nodes.ts";
import { browsers, button, confirm, inspect, link, logIn, logInAs, PHONE, pressByKeyboard, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";
import { followLinks } from "./follow-links.ts";

const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const GATE = `path "secret/data/prod/db" {
  capabilities = ["read"]
  control_group = {
    factor "security" {
      identity {
        group_names = ["security"]
        approvals = 1
      }
    }
  }
}
`;
const gatedUpdate = (path: string) =>
  GATE.replace("secret/data/prod/db", path)
    .replace('["read"]', '["read", "update"]')
    .replace("identity {", 'controlled_capabilities = ["update"]\nidentity {');
const DEVELOPER =
  rule("secret/data/apps/shop/dev/*", "create", "read", "update") +
  rule("secret/metadata/apps/shop/dev/*", "list", "read") +
  rule("secret/data/home/{{identity.entity.metadata.desk}}", "read") +
  rule("totp/code/shop", "read");

const newPage = browsers();
const nodes = consoleCluster(3, async ({ api }) => {
  for (const name of ["apps/shop/dev/db", "apps/shop/dev/keys/api", "apps/shop/prod/db", "home/4", "prod/db"]) {
    await api("POST", `secret/data/${name}`, { data: { host: `host of ${name}` } });
  }
  await api("POST", "sys/namespaces/team");
  await api("POST", "sys/mounts/totp", { type: "totp" });
  for (const name of ["shop", "pay"]) {
    await api("POST", `totp/keys/${name}`, { generate: true, issuer: "Example", account_name: name });
  }
  await api("POST", "sys/auth/userpass", { type: "userpass" });
  const person = async (name: string, policy: string): Promise<string> => {
    await api("POST", `sys/policies/acl/of-${name}`, { policy });
    await api("POST", `auth/userpass/users/${name}`, { password: `${name}'s`, token_policies: `of-${name}` });
    return (await api("POST", `auth/userpass/login/${name}`, { password: `${name}'s` })).auth.entity_id;
  };
  await api("POST", `identity/entity/id/${await person("dev", DEVELOPER)}`, { metadata: { desk: "4" } });
  await person("ann", GATE + gatedUpdate("secret/data/apps/shop/prod/db"));
  const members = [await person("bob", rule("sys/control-group/authorize", "update"))];
  const security = await api("POST", "identity/group", { name: "security", member_entity_ids: members });
  const access = {
    approver_group_ids: [JSON.parse(security.text).data.id],
    required_approvals: 1,
    max_access_ttl: "4h",
  };
  await api("POST", "identity/group", { name: "on-call", policies: ["of-dev"], ...access });
});
const { api, url } = nodes;

async function startPageOf(username: string, options?: Parameters<typeof newPage>[0]): Promise<Page> {
  const page = await newPage(options);
  await page.goto(url(""));
  await logInAs(page, username);
  await page.getByRole("heading", { name: "Your folders" }).waitFor();
  return page;
}

const row = (page: Page, text: string) => page.getByRole("main").getByRole("link", { name: text });

describe("the start page", () => {
  it("offers a developer the folders and credentials that the rules name, templates included", async () => {
    const page = await startPageOf("dev");
    await row(page, "Get a code from totp/").waitFor();
    expect(await page.getByRole("main").locator("li strong").allInnerTexts()).toEqual([
      "secret/apps/shop/dev/",
      "secret/home/4",
      "shop",
    ]);
    await inspect(page, "start");
    await row(page, "Get a code from totp/").click();
    await button(page, "Get a code").click();
    await button(page, "Show code").waitFor();

    await link(page, "Your token dev").click();
    await page.getByRole("row", { name: "secret/data/apps/shop/dev/* create, read, update" }).waitFor();
    await button(page, "Renew").click();
    await sees(page, /The token (is renewed|has gained no time)/);
    await inspect(page, "token");
    const token = JSON.parse(await page.evaluate("Object.values(sessionStorage)[0]")).token;
    await button(page, "Revoke").click();
    await confirm(page, "Revoke");
    await sees(page, "You are logged out");
    await expect(api("GET", "auth/token/lookup-self", undefined, token)).rejects.toThrow("403");
  });

  it("leads an administrator to the cluster, where tokens have names", async () => {
    // A cluster with secrets and no recent backup has a condition.
    const folder = mkdtempDisposableSync(join(tmpdir(), "strongroom-start-"));
    onTestFinished(() => folder.remove());
    await commandAt(nodes.cluster, 0, `operator raft snapshot save ${join(folder.path, "saved.snap")}`);
    const page = await newPage();
    await logIn(page, url(""), nodes.cluster.rootToken);
    await row(page, "The cluster is healthy").waitFor();
    await inspect(page, "start-root");
    await row(page, "The cluster is healthy").click();
    await page.getByRole("row", { name: /^root .*policies: root permanent token/ }).waitFor();
  });
});

describe("the search", () => {
  const options = (page: Page) => page.getByRole("option").locator(".grow").allInnerTexts();
  async function search(page: Page, text: string): Promise<void> {
    await page.keyboard.press("/");
    await page.getByRole("combobox").pressSequentially(text);
    await sees(page, /match(es)? among/);
  }

  it("finds secrets, roles, people and policies by keyboard, and only those that the token can open", async () => {
    const page = await newPage();
    await logIn(page, url(""), nodes.cluster.rootToken);
    await search(page, "dev");
    expect(await options(page)).toEqual([
      "secret/apps/shop/dev/",
      "secret/apps/shop/dev/keys/",
      "secret/apps/shop/dev/db",
      "secret/apps/shop/dev/keys/api",
      "dev",
      "userpass-dev",
      "of-dev",
    ]);
    await inspect(page, "search");
    await page.keyboard.press("ArrowUp");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "of-dev" }).waitFor();

    const narrow = await startPageOf("dev");
    await search(narrow, "shop");
    expect((await options(narrow)).filter((text) => !text.endsWith("/"))).toEqual([
      "secret/apps/shop/dev/db",
      "secret/apps/shop/dev/keys/api",
      "shop",
    ]);
    await narrow.keyboard.type(" api\n");
    await narrow.waitForURL(url("secrets/secret/apps/shop/dev/keys/api"));
  });
});

describe("an approval", () => {
  it("is asked for on the secret's page, given on a phone by keyboard, and collected once", async () => {
    const ann = await startPageOf("ann");
    await row(ann, "secret/prod/db").click();
    await button(ann, "Ask for approval").waitFor();
    await inspect(ann, "approval-needed");
    await button(ann, "Ask for approval").click();
    await ann.getByLabel("Reason").fill("Störung <b>4711</b>");
    await confirm(ann, "Ask");
    await sees(ann, "pending");

    const bob = await startPageOf("bob", { viewport: PHONE });
    await row(bob, "Read secret/prod/db").waitFor();
    expect((await bob.getByRole("banner").boundingBox())?.height).toBeLessThan(PHONE.height / 10);
    await inspect(bob, "start-approver");
    await pressByKeyboard(bob, row(bob, "Read secret/prod/db"));
    await sees(bob, "Störung <b>4711</b>");
    await inspect(bob, "approval");
    await pressByKeyboard(bob, button(bob, "Approve"));
    await pressByKeyboard(bob, button(bob.getByRole("dialog"), "Approve"));
    await sees(bob, /^bob, /);
    expect(await bob.evaluate("document.documentElement.scrollWidth")).toBe(PHONE.width);

    await link(ann, "Start").click();
    await row(ann, "Read secret/prod/db").click();
    await button(ann, "Get the result").click();
    await button(ann, "Show host").click();
    await sees(ann, "host of prod/db");
    await sees(ann, /^done$/);
    await inspect(ann, "approval-result");
  });

  it("holds an edit until it runs, and a refusal ends a request for a membership", async () => {
    const ann = await startPageOf("ann");
    await row(ann, "secret/apps/shop/prod/db").click();
    await button(ann, "Edit").click();
    await ann.getByLabel("Value of host").fill("moved");
    await button(ann, "Review changes").click();
    await button(ann.getByRole("dialog"), "Save").click();
    await button(ann, "Ask for approval").click();
    await ann.getByLabel("Reason").pressSequentially("migration\n");
    await sees(ann, "What changes");
    await link(ann.getByRole("main"), "Approvals").click();
    await button(ann, "Ask to join").click();
    await ann.getByLabel("Reason").pressSequentially("my week\n");
    await sees(ann, "1h from the last approval");

    const bob = await startPageOf("bob", { viewport: PHONE });
    await row(bob, "Join on-call").click();
    await button(bob, "Refuse").click();
    await bob.getByLabel("Reason").fill("not yours");
    await confirm(bob, "Refuse");
    await button(bob, "Menu").click();
    await inspect(bob, "menu");
    await link(bob.getByRole("banner"), "Approvals").click();
    await row(bob, "Change secret/apps/shop/prod/db").click();
    await sees(bob.getByRole("list", { name: "Keys of secret/apps/shop/prod/db" }), /^host (changed|written)/);
    await inspect(bob, "approval-change");
    await button(bob, "Approve").click();
    await confirm(bob, "Approve");

    await sees(ann, "not yours");
    await link(ann.getByRole("main"), "Approvals").click();
    await row(ann, "Change secret/apps/shop/prod/db").waitFor();
    await inspect(ann, "approvals");
    await row(ann, "Change secret/apps/shop/prod/db").click();
    await sees(ann, "The change was applied.");
    expect((await api("GET", "secret/data/apps/shop/prod/db")).data.data).toEqual({ host: "moved" });
    await link(ann, "Start").click();
    await link(ann.getByRole("main"), "secret/apps/shop/prod/db").click();
    await button(ann, "Edit").waitFor();
  });
});

describe("every link", () => {
  const TOKENS = {
    developer: [DEVELOPER, "/ui/secrets/secret/apps/shop/dev/keys/api"],
    "reader of one folder of each app": [
      rule("secret/data/apps/+/dev/*", "read") +
        rule("secret/metadata/apps/*", "list") +
        rule("secret/+/apps/shop/prod/*", "deny"),
      "/ui/secrets/secret/apps/shop/dev/db",
    ],
    "help desk that only lists": [
      ["identity/entity/id", "identity/group/id", "sys/policies/acl", "totp/keys", "auth/userpass/users"]
        .map((path) => rule(path, "list"))
        .join("") +
        rule("sys/policies/acl/of-dev", "read") +
        rule("sys/overview", "read"),
      "/ui/access/policies/of-dev?view=history",
    ],
    "token without the default policy": [
      DEVELOPER +
        rule("totp/keys/*", "list", "read") +
        rule("sys/overview", "read") +
        rule("sys/namespaces", "list") +
        rule("sys/policies/acl", "list") +
        ["sys/auth/*", "auth/approle/*"].map((path) => rule(path, "create", "read", "update", "sudo")).join(""),
      "/ui/engines/totp/keys/shop",
    ],
  } as const;

  it.each(Object.entries(TOKENS))("leads a %s to no refusal", async (name, [policy, reached]) => {
    const page = await newPage();
    await logIn(
      page,
      url(""),
      await nodes.tokenWith(name.replaceAll(" ", "-"), policy, { no_default_policy: name.includes("default") }),
    );
    const { visited, refusals } = await followLinks(page);
    expect(refusals).toEqual([]);
    expect(visited).toContain(reached);
  });
});
