import { X509Certificate } from "node:crypto";
import { Postgres } from "@strongroom/secrets/testing";
import type { Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { startProvider } from "../../quick/logins/oidc-provider.ts";
import { PASSWORD, Slapd } from "../directory/slapd.ts";
import { browsers, button, confirm, inspect, link, logIn, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const postgres = new Postgres();
const slapd = new Slapd([]);
const newPage = browsers();
const nodes = consoleCluster(1, async ({ api, cluster }) => {
  await mountDatabase({ cluster, postgres });
  await api("POST", "sys/mounts/pki", { type: "pki" });
  for (const type of ["ldap", "oidc"]) await api("POST", `sys/auth/${type}`, { type });
  await api("POST", "pki/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
  await api("POST", "pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h", ou: ["a,b", "c"] });
});
const { api, tokenWith } = nodes;

const field = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const users = async () => (await postgres.users()).filter((name) => String(name).startsWith("v-"));

async function open(path: string, token = nodes.cluster.rootToken): Promise<Page> {
  const page = await newPage();
  await logIn(page, nodes.url(path), token);
  return page;
}

async function save(page: Page): Promise<void> {
  await button(page, "Save").click();
  await sees(page, "Saved.");
}

/** Changes one field in a form, and expects that nothing else of the object has changed. */
async function changeOnly(path: string, name: string, [typed, stored]: [string, unknown]): Promise<Page> {
  const before = (await api("GET", path)).data;
  const page = await open(path.startsWith("auth/") ? path.replace("auth/", "logins/") : `engines/${path}`);
  await button(page, "Save").waitFor();
  if (await field(page, name).isHidden()) await page.getByText("More options").click();
  await field(page, name).fill(typed);
  await save(page);
  expect((await api("GET", path)).data).toEqual({ ...before, [name]: stored });
  return page;
}

describe("an engine's tasks", () => {
  it("give a narrow token a database user, whose lease an administrator finds and revokes", async () => {
    const page = await open(
      "engines",
      await tokenWith("app", 'path "database/creds/reader" { capabilities = ["read"] }'),
    );
    await page.getByRole("link", { name: /^database\// }).click();
    await sees(page, "strongroom read database/creds/reader");
    const menu = page.getByRole("navigation", { name: "Pages of the mount" });
    expect(await menu.getByRole("link").allInnerTexts()).toEqual(["Get a database user", "All operations"]);
    expect(await users()).toEqual([]);
    await button(page, "Get a database user").click();
    await button(page, "Show password").waitFor();
    const [user = ""] = await users();
    await sees(page, String(user));
    await inspect(page, "database-user");

    const admin = await open("engines");
    await inspect(admin, "engines");
    for (const name of ["Leases", "database/", "creds/", "reader/"]) await link(admin, name).click();
    await sees(admin, "strongroom list sys/leases/lookup/database/creds/reader/");
    await admin.getByRole("list", { name: "Leases" }).getByRole("link").click();
    await button(admin, "Revoke").waitFor();
    await inspect(admin, "lease");
    await button(admin, "Revoke").click();
    await confirm(admin, "Revoke");
    await expect.poll(users).toEqual([]);
  });

  it("issue a certificate, with its key masked", async () => {
    const page = await open("engines/pki/roles/web");
    await link(page, "Issue a certificate").last().waitFor();
    await inspect(page, "role");
    await page.locator("a.button", { hasText: "Issue a certificate" }).click();
    await field(page, "common_name").fill("shop.test");
    await button(page, "Issue a certificate").click();
    const pem = await page.locator("dt:text-is('certificate') + dd code").innerText();
    expect(new X509Certificate(pem).subject).toMatch("CN=shop.test");
    expect(await page.content()).not.toMatch("PRIVATE KEY");
    await inspect(page, "certificate");
  });
});

describe("a generated form changes one field and no other", () => {
  it("of a database role and of its connection, whose password stays", async () => {
    await changeOnly("database/roles/reader", "max_ttl", ["2h", 7200]);
    await changeOnly("database/config/main", "allowed_roles", ["reader", ["reader"]]);
    await api("GET", "database/creds/reader");
  });

  it("of the LDAP settings, whose password stays", async () => {
    await api("POST", "auth/ldap/config", slapd.loginConfig);
    await inspect(await changeOnly("auth/ldap/config", "token_ttl", ["5m", 300]), "settings");
    expect((await api("POST", "auth/ldap/login/ada", { password: PASSWORD })).auth.lease_duration).toBe(300);
  });

  it("of the OIDC settings, whose client secret stays unless the provider changes", async () => {
    await api("POST", "auth/oidc/config", await startProvider());
    const page = await changeOnly("auth/oidc/config", "default_role", ["staff", "staff"]);
    await field(page, "oidc_discovery_url").fill("http://127.0.0.1:1");
    await button(page, "Save").click();
    await sees(page, "needs oidc_client_secret again");
  });
});

describe("namespaces", () => {
  it("are created and entered", async () => {
    const page = await open("access/namespaces");
    await button(page, "Create").click();
    await field(page, "Name").fill("shop");
    await confirm(page, "Create");
    await link(page, "shop").waitFor();
    await inspect(page, "namespaces");
    await link(page, "shop").click();
    await page.waitForURL(nodes.url("?namespace=shop"));
    await button(page, "Namespace shop").click();
    await button(page, "root").click();
    await page.waitForURL(nodes.url(""));
  });
});
