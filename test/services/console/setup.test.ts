import { execFile } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { BucketStore } from "@strongroom/backup";
import { SEAWEED_KEYS, seaweedBucket, seaweedIsReady } from "@strongroom/backup/testing";
import { GoogleServer } from "@strongroom/cloud/testing";
import { SERVICE_PASSWORD, Service, temporaryDirectory } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import type { Locator, Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { startProvider } from "../../quick/logins/oidc-provider.ts";
import { StoreProxy } from "../../support/store-proxy.ts";
import { PASSWORD, Slapd, SUFFIX } from "../directory/slapd.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { browsers, button, confirm, inspect, link, logIn, PHONE, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const postgres = new Postgres();
const slapd = new Slapd([]);
const seaweed = new Service("seaweedfs", seaweedIsReady);
const newPage = browsers();
const nodes = consoleCluster(1, async ({ api }) => {
  await api("POST", "sys/policies/acl/app", { policy: 'path "secret/data/app" { capabilities = ["read"] }' });
  await api("POST", "sys/namespaces/copy");
});
const { api, tokenWith } = nodes;

const field = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const fieldCount = (page: Page) => page.locator("main :is(input, select, textarea):visible").count();
const fact = (page: Page, name: string) => page.locator(`dt:text-is('${name}') + dd`).innerText();
const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const tile = (page: Page, title: string) => page.locator("a.tile", { has: page.getByText(title, { exact: true }) });

/** Goes from the login page to a section of the menu. */
async function open(section: string, token = nodes.cluster.rootToken): Promise<Page> {
  const page = await newPage();
  await logIn(page, nodes.url(""), token);
  await link(page.getByRole("navigation", { name: "Sections" }), section).click();
  return page;
}

async function start(title: string, answers: Record<string, string>): Promise<Page> {
  const page = await open("Set up");
  await tile(page, title).click();
  await answer(page, answers);
  return page;
}

async function answer(page: Page, answers: Record<string, string>): Promise<void> {
  for (const [name, value] of Object.entries(answers)) {
    const input = field(page, name);
    const isPicker = (await input.getAttribute("role")) === "combobox";
    if ((await input.locator("option").count()) > 0) await input.selectOption({ label: value });
    else await input.fill(value);
    if (isPicker) await page.getByRole("option", { name: value, exact: true }).click();
  }
}

/** Moves the focus to the target with the Tab key alone, and types there. */
async function typeAt(target: Locator, keys: string): Promise<void> {
  const { keyboard } = target.page();
  await target.waitFor();
  for (let presses = 0; (await target.and(target.page().locator(":focus")).count()) === 0; presses++) {
    expect(presses, "presses of Tab").toBeLessThan(60);
    await keyboard.press("Tab");
  }
  await keyboard.type(keys);
}

async function downloaded(trigger: Locator): Promise<string> {
  const [file] = await Promise.all([trigger.page().waitForEvent("download"), trigger.click()]);
  return readFileSync(await file.path(), "utf8");
}

/** Runs the shown commands in a shell, in the namespace `copy`. `typed` has what a user would type at the prompts. */
async function runCommands(page: Page, typed: Record<string, string> = {}): Promise<string> {
  const lines = await page.getByRole("list", { name: "Commands" }).locator("code").allTextContents();
  for (const secret of Object.values(typed)) expect(lines.join("\n")).not.toContain(secret);
  const script = lines.join("\n").replaceAll(/-ask=(\w+)/g, (_match, key: string) => `${key}='${typed[key]}'`);
  const { cluster } = nodes;
  const env = {
    HOME: temporaryDirectory(),
    VAULT_ADDR: cluster.nodes[0]?.apiAddress,
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
    VAULT_NAMESPACE: "copy",
  };
  const command = `strongroom() { '${process.execPath}' '${STRONGROOM}' "$@"; }`;
  return (await promisify(execFile)("/bin/sh", ["-ec", `${command}\n${script}`], { env })).stdout;
}

describe("an administrator", () => {
  it("gets a certificate from a new CA of ten years by keyboard, and the commands do the same", async () => {
    const page = await newPage();
    await logIn(page, nodes.url(""), nodes.cluster.rootToken);
    await typeAt(link(page.getByRole("navigation", { name: "Sections" }), "Set up"), "\n");
    await tile(page, "Certificate authority").waitFor();
    await inspect(page, "setup");
    await typeAt(tile(page, "Certificate authority"), "\n");
    await typeAt(field(page, "Name of the CA"), "Shop's Root, Inc.");
    expect(await fieldCount(page)).toBe(4);
    await typeAt(field(page, "Domain"), "shop.test");
    await typeAt(field(page, "First certificate for"), "www.other.test\n");
    await sees(page.getByRole("alert"), "www.other.test");
    await inspect(page, "setup-ca-failed");
    await page.keyboard.press("Control+a");
    await page.keyboard.type("api.shop.test\n");
    await sees(page, "The CA has issued a certificate for api.shop.test.");
    await inspect(page, "setup-ca");

    const leaf = new X509Certificate(await downloaded(button(page, "Certificate")));
    const root = new X509Certificate(await downloaded(button(page, "CA certificate")));
    expect(leaf.checkPrivateKey(createPrivateKey(await downloaded(button(page, "Private key"))))).toBe(true);
    expect([leaf.checkHost("api.shop.test"), leaf.verify(root.publicKey)]).toEqual(["api.shop.test", true]);
    const days = ({ validFromDate: from, validToDate: to }: X509Certificate) => Math.round((+to - +from) / 86_400_000);
    expect(days(root)).toBe(3653);
    expect(await page.content()).not.toMatch("PRIVATE KEY");
    const [crl = ""] = /https:[\w/.:-]+\/crl\/der/.exec(leaf.raw.toString("latin1")) ?? [];
    expect((await page.request.get(crl)).headers()["content-type"]).toBe("application/pkix-crl");

    expect(await runCommands(page)).toMatch("PRIVATE KEY");
    expect((await api("GET", "copy/pki/roles/shop.test")).data).toEqual((await api("GET", "pki/roles/shop.test")).data);
    const copy = new X509Certificate(JSON.parse((await api("GET", "copy/pki/cert/ca")).text).data.certificate);
    expect([copy.subject, days(copy)]).toEqual([root.subject, 3653]);
  });

  it("finds, downloads and revokes a certificate, and tunes its mount", async () => {
    await api("POST", "sys/mounts/web", { type: "pki" });
    await api("POST", "web/root/generate/internal", { common_name: "Web, Inc.", issuer_name: "main", key_type: "ec" });
    await api("POST", "web/roles/any", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    for (const name of "abcdef")
      await api("POST", "web/issue/any", { common_name: `${name}.test`, alt_names: `${name}.example` });
    const page = await open("Engines");
    await tile(page, "web/").click();
    await link(page, "Certificates").click();
    await sees(page, "a.example");
    await inspect(page, "certificates");
    await field(page, "Search certificates").fill("c.example");
    const row = page.getByRole("table", { name: "Certificates" }).locator("tbody tr");
    expect(await row.innerText()).toMatch(/c\.test.*valid\s+Web, Inc\./s);
    const { serialNumber } = new X509Certificate(await downloaded(button(row, "Download c.test")));
    await button(row, "Revoke").click();
    await confirm(page, "Revoke");
    await sees(row, "revoked");
    expect((await api("GET", `web/cert/${serialNumber.match(/../g)?.join("-")}`)).data).toHaveProperty(
      "revocation_time_rfc3339",
      expect.stringMatching(/^\d/),
    );

    await link(page, "Issue a certificate").click();
    await field(page, "common_name").fill("g.test");
    await button(page, "Issue a certificate").click();
    const issued = new X509Certificate(await downloaded(button(page, "Download certificate")));
    expect(issued.checkPrivateKey(createPrivateKey(await downloaded(button(page, "Download private_key"))))).toBe(true);
    expect(issued.checkIssued(new X509Certificate(await downloaded(button(page, "Download ca_chain"))))).toBe(true);

    await link(page, "Issuers").click();
    await link(page, "main").waitFor();
    await inspect(page, "issuers");
    expect(new X509Certificate(await downloaded(button(page, "Download main"))).ca).toBe(true);
    await page.goto(nodes.url("engines/web/?run=update+root/generate/{exported}"));
    await link(page.getByText("maximum of 768h"), "Tuning").click();
    await field(page, "max_lease_ttl").fill("2000h");
    await button(page, "Save").click();
    await sees(page, "Saved.");
    await inspect(page, "tuning");
    expect((await api("GET", "sys/mounts/web/tune")).data).toMatchObject({ max_lease_ttl: 7_200_000 });
  });

  it("gets a user from a new PostgreSQL connection by keyboard, after correcting its password", async () => {
    await postgres.query(`CREATE ROLE keeper LOGIN CREATEROLE PASSWORD 'keeper''s'`);
    await postgres.query("CREATE TABLE orders AS SELECT 7 AS id");
    await postgres.query("GRANT SELECT ON orders TO keeper WITH GRANT OPTION");
    await postgres.query("CREATE TABLE wages AS SELECT 9 AS id");
    await postgres.query("GRANT SELECT ON wages TO keeper");
    const page = await open("Engines");
    await button(page, "Enable").click();
    await page.getByLabel("Type").selectOption("database");
    await confirm(page, "Enable");
    await sees(page, "This mount is empty");
    await inspect(page, "empty-mount");
    await typeAt(link(page, "Start the set-up"), "\n");
    await typeAt(field(page, "Address"), `127.0.0.1:${postgres.port}`);
    expect(await fieldCount(page)).toBe(6);
    await typeAt(field(page, "Database"), "postgres");
    await typeAt(field(page, "Username"), "keeper");
    await typeAt(field(page, "Password"), "keeper");
    await typeAt(field(page, "Encryption"), "N");
    await typeAt(button(page, "Set up and test"), "\n");
    await sees(page, "Error verifying connection");
    await typeAt(field(page, "Password"), "keeper's\n");
    await sees(page, "the user did not get all privileges");
    await button(page, "Show password").click();
    const login = { user: await fact(page, "username"), password: await fact(page, "password") };
    expect(await postgres.query("SELECT id FROM orders", login)).toEqual([7]);
    await expect(postgres.query("DELETE FROM orders", login)).rejects.toThrow("permission denied");
    expect(await page.innerText(".script")).not.toMatch("keeper'");
    await inspect(page, "setup-database");
    await postgres.query("GRANT SELECT ON wages TO keeper WITH GRANT OPTION");
    expect(await api("GET", "database/creds/postgres-read")).toHaveProperty("warnings", null);
    const leased = JSON.parse((await api("GET", "database/creds/postgres-read")).text);
    await page.goto(nodes.url(`engines/sys/leases/${leased.lease_id}`));
    expect(await fact(page, "User")).toBe(leased.data.username);
  });

  it("gives a directory's group its policies, and the commands do the same", async () => {
    const page = await start("LDAP login", {
      Address: slapd.url,
      "Search base": SUFFIX,
      "Search account": `cn=admin,${SUFFIX}`,
      "Password of the search account": SERVICE_PASSWORD,
      Group: "Staff/",
      "Policies of Staff/": "app",
      "User for the test": "ada",
      "Password of that user": PASSWORD,
    });
    await button(page, "Set up and test").click();
    await sees(page, "This person is in none of the groups.");
    await button(page, "Change the answers").click();
    await answer(page, { Group: "Admins" });
    await button(page, "Set up and test").click();
    expect([await fact(page, "Groups"), await fact(page, "Policies")]).toEqual(["Admins", "app, default"]);
    await sees(page, "Create the group ldap-staff");
    await inspect(page, "setup-ldap");
    const leases = await nodes.cluster.request(0, { method: "LIST", path: "sys/leases/lookup/auth/ldap/login/ada" });
    expect(leases.json?.data?.["keys"] ?? leases.status).toBe(404);
    expect(await runCommands(page, { bindpass: SERVICE_PASSWORD, password: PASSWORD })).toMatch(/app,? default/);
  });

  it("tests an OIDC login in a second tab, and stays logged in", async () => {
    const provider = await startProvider([nodes.url("vault/auth/oidc/oidc/callback")]);
    const page = await start("OIDC login", {
      "Issuer URL": provider.oidc_discovery_url,
      "Client ID": provider.oidc_client_id,
      "Client secret": provider.oidc_client_secret,
      Group: "admins",
      "Policies of admins": "app",
    });
    await button(page, "Set up and test").click();
    await link(page, "Log in for the test").waitFor();
    await inspect(page, "setup-oidc");
    const [tab] = await Promise.all([page.context().waitForEvent("page"), link(page, "Log in for the test").click()]);
    await tab.locator("[name=login]").fill("ada");
    await tab.locator("[name=password]").fill("any");
    await tab.keyboard.press("Enter");
    await Promise.all([tab.waitForEvent("close"), button(tab, "Continue").click({ noWaitAfter: true })]);
    expect([await fact(page, "Groups"), await fact(page, "Policies")]).toEqual(["admins", "app, default"]);
    await link(page, "Open the settings").click();
    expect(await field(page, "oidc_client_id").inputValue()).toBe(provider.oidc_client_id);
  });

  it("creates an AppRole, and replaces none that exists", async () => {
    await api("POST", "sys/auth/approle", { type: "approle" });
    await api("POST", "auth/approle/role/old", { token_policies: "other" });
    const page = await start("AppRole", { "Name of the application": "old", Policies: "app" });
    await button(page, "Set up and test").click();
    await sees(page, "auth/approle/role/old exists already");
    expect((await api("GET", "auth/approle/role/old")).data).toMatchObject({ token_policies: ["other"] });
    await answer(page, { "Name of the application": "shop" });
    await button(page, "Try again").click();
    expect(await fact(page, "Policies")).toBe("app, default");
    expect((await api("GET", "auth/approle/role/shop/role-id")).text).toContain(await fact(page, "Role ID"));
    expect(await runCommands(page)).toMatch(/app,? default/);
  });

  it("schedules backups, waits for the first, and deletes the schedule", async () => {
    const folder = temporaryDirectory();
    const page = await start("Backup schedule", {
      Store: "A folder of the nodes",
      Folder: join(import.meta.filename, "x"),
    });
    await button(page, "Set up and test").click();
    await page.getByRole("alert").waitFor();
    await answer(page, { Folder: folder });
    await button(page, "Try again").click();
    await sees(page, "The first backup is saved and verified.");
    const file = readdirSync(folder).find((name) => name.endsWith(".snap"));
    expect(await fact(page, "File")).toContain(join(folder, file ?? "none"));
    expect(await fact(page, "Restorable")).toMatch(/^from .+ to .+/);
    await link(page, "The list of schedules").click();
    await sees(page, "every 1h, keeps 48");
    await sees(page, "working");
    await inspect(page, "backups");
    await button(page, "Delete").click();
    await field(page, "Type main to confirm").fill("main");
    await confirm(page, "Delete");
    await sees(page, "No backup is scheduled");
  });

  it("backs up to an S3 server that hangs at first, and edits the schedule without its secret key", async () => {
    const proxy = new StoreProxy(() => seaweed.port);
    await proxy.listen();
    onTestFinished(() => proxy.close());
    proxy.fault = () => "hang";
    const page = await start("Backup schedule", {
      Bucket: "backups",
      "Access key ID": SEAWEED_KEYS.accessKey,
      "Secret access key": SEAWEED_KEYS.secretKey,
    });
    await page.getByText("More options").click();
    await answer(page, { Endpoint: String(proxy.location("")["aws_s3_endpoint"]), "Name of the schedule": "bucket" });
    await button(page, "Set up and test").click();
    await sees(page.getByRole("alert"), "does not answer in time");
    // The requests that hang stay open.
    proxy.fault = () => undefined;
    await button(page, "Try again").click();
    await sees(page, "The first backup is saved and verified.");
    const store = new BucketStore({ ...(await seaweedBucket(seaweed.port, "backups")), pathPrefix: "strongroom" });
    const files = await store.list("vault-snapshot", AbortSignal.timeout(30_000));
    expect(files.map(({ name }) => name)).toContain((await fact(page, "File")).split("/").at(-1));

    await link(page, "The list of schedules").click();
    await link(page, "Edit").click();
    await answer(page, { retain: "7", path_prefix: "moved" });
    await button(page, "Save").click();
    await sees(page, "Saved.");
    await inspect(page, "backup-schedule");
    await link(page, "Backup schedules").click();
    await sees(page, "every 1h, keeps 7");
    await sees(page, "/backups/moved/");
    await nodes.cluster.request(0, { method: "DELETE", path: "sys/storage/raft/snapshot-auto/config/bucket" });
  });

  it("has room to search for people on a phone", async () => {
    const page = await open("People");
    await page.setViewportSize(PHONE);
    await button(page, "New person").waitFor();
    expect((await field(page, "Search people").boundingBox())?.width).toBeGreaterThan(150);
  });

  it("mirrors a cloud vault, after correcting the prefix", async () => {
    const vault = new GoogleServer();
    await vault.listen();
    onTestFinished(() => vault.close());
    vault.put("prod-db", "hunter2");
    const { endpoint = "", project = "", credentials = "" } = vault.fields();
    const page = await start("Link to a cloud vault", {
      Vault: "Google Secret Manager",
      Folder: "google",
      "Prefix in the vault": "test-",
      Project: project,
      "Key file of a service account": credentials,
    });
    await page.getByText("More options").click();
    await answer(page, { Endpoint: endpoint });
    await button(page, "Set up and test").click();
    await button(page, "Change the answers").click();
    await answer(page, { "Prefix in the vault": "prod-" });
    await button(page, "Set up and test").click();
    await sees(page, "The link has synced.");
    expect((await api("GET", "secret/data/google/db")).data.data).toEqual({ value: "hunter2" });
    expect(await page.content()).not.toMatch("PRIVATE KEY");
    await link(page.getByRole("navigation", { name: "Breadcrumbs" }), "Set up").click();
    await link(page, "Links").click();
    await sees(page, "synced");
    await inspect(page, "links");
    vault.put("prod-db", "rotated");
    await button(page, "Sync now").click();
    await confirm(page, "Sync now");
    const value = async () => (await api("GET", "secret/data/google/db")).data.data;
    await expect.poll(value, { timeout: 30_000 }).toEqual({ value: "rotated" });
  });

  it("enables and disables an audit device", async () => {
    const file = join(temporaryDirectory(), "audit.log");
    const page = await open("Audit");
    await link(page, "Devices").click();
    await button(page, "Enable").click();
    await answer(page, { "File on each node": file, Name: "archive" });
    await confirm(page, "Enable");
    const row = page.getByRole("row", { name: /archive/ });
    await sees(row, file);
    await inspect(page, "audit-devices");
    await expect.poll(() => readFileSync(file, "utf8"), { timeout: 30_000 }).toMatch("sys/audit");
    await button(row, "Disable").click();
    await field(page, "Type archive to confirm").fill("archive");
    await confirm(page, "Disable");
    expect((await api("GET", "sys/audit")).text).not.toMatch("archive");
  });
});

describe("a narrow token", () => {
  it("is offered its own set-ups and roles, and no link of Engines or Logins leads to a refusal", async () => {
    await api("POST", "sys/auth/apps", { type: "approle" });
    await api("POST", "sys/mounts/vault", { type: "transit" });
    for (const name of ["a", "b", "hidden"]) await api("POST", `vault/keys/${name}`);
    for (const name of ["team-a", "other"]) await api("POST", `auth/apps/role/${name}`, { token_ttl: "1h" });
    const policy = [
      rule("auth/apps/role", "list"),
      rule("auth/apps/role/team-*", "create", "read", "update"),
      rule("vault/encrypt/a", "update"),
      rule("vault/encrypt/b", "update"),
      rule("vault/decrypt/*", "read"),
      rule("vault/keys/a", "read"),
      rule("sys/leases/lookup/auth/apps/*", "list", "sudo"),
    ];
    const page = await open("Set up", await tokenWith("team", policy.join("")));
    await tile(page, "AppRole").waitFor();
    expect(await page.locator("a.tile strong").allInnerTexts()).toEqual(["AppRole"]);

    const refused: string[] = [];
    page.on("response", (response) => void (response.status() === 403 && refused.push(response.url())));
    const seen = new Set(["/ui/engines", "/ui/logins"]);
    for (const href of seen) {
      // The forms of single operations send nothing until they are submitted.
      const isList = href.endsWith("run=all");
      await page.evaluate(`history.pushState(null, "", ${JSON.stringify(href)})`);
      await page.locator("main:has(h1):not(:has(.spinner))").waitFor();
      const links = await page.locator(isList ? "main nav a" : "main a").all();
      for (const next of await Promise.all(links.map((each) => each.getAttribute("href"))))
        if (/^\/ui\/(engines|logins)/.test(next ?? "")) seen.add(next ?? "");
    }
    expect(refused).toEqual([]);
    const objects = [...seen].filter((href) => /\/(keys|role)\/./.test(href));
    expect(objects.sort()).toEqual(["/ui/engines/vault/keys/a", "/ui/logins/apps/role/team-a"]);

    await page.goto(nodes.url("engines/vault/"));
    await button(page, "b").click();
    expect(await page.locator(".suggestion").allInnerTexts()).toEqual(["a", "b"]);
    const menu = page.getByRole("navigation", { name: "Pages of the mount" });
    expect(await menu.getByRole("link").allInnerTexts()).toEqual(["Encrypt", "Keys", "All operations"]);
    await field(page, "plaintext").fill("card");
    await button(page, "Encrypt").click();
    await sees(page, /^vault:v1:/);
    await inspect(page, "narrow-task");
  });
});
