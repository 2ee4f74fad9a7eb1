/** What a team does with its folders. Each test begins at the login page, and types no ID and no API path. */
import type { Locator, Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { browsers, button, confirm, inspect, link, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const PASSWORD = "correct horse";
const POLICIES = {
  dana: `
    path "secret/data/apps/shop/dev/*"     { capabilities = ["create", "read", "update", "delete"] }
    path "secret/metadata/apps/shop/dev/*" { capabilities = ["read", "list"] }`,
  lee: `
    path "secret/+/apps/*"                    { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }
    path "secret/data/apps/shop/production/*" { capabilities = ["deny"] }
    path "old/*"                              { capabilities = ["create", "read", "update", "delete", "list"] }
    path "sys/consumers/*"                    { capabilities = ["read", "delete"] }
    path "sys/rollouts*"                      { capabilities = ["read", "update"] }`,
};

const newPage = browsers();
const nodes = consoleCluster(1, async () => {
  await api("POST", "sys/mounts/old", { type: "kv" });
  await api("POST", "sys/auth/userpass", { type: "userpass", config: { listing_visibility: "unauth" } });
  for (const [name, policy] of Object.entries(POLICIES)) {
    await api("POST", `sys/policies/acl/${name}`, { policy });
    await api("POST", `auth/userpass/users/${name}`, { password: PASSWORD, token_policies: [name] });
  }
  await put("shop/dev/database", { host: "db.dev", password: "hunter2", port: 5432, debug: "on" });
  await put("shop/staging/database", { host: "db.staging", password: "hunter2", port: 5432 });
  await put("shop/production/database", { host: "db.live", password: "hunter3", port: 5432 });
  await put("shop/dev/mail", { token: "hunter4" });
});
const { api } = nodes;

const put = (name: string, data: object) => api("POST", `secret/data/apps/${name}`, { data });
const stored = async (name: string) => (await api("GET", `secret/data/apps/${name}`)).data.data;
const versionsOf = async (name: string) =>
  Object.keys(JSON.parse((await api("GET", `secret/metadata/apps/${name}`)).text).data.versions);
/** A link of the start page may have a description after its name. */
const folderLink = (page: Page, name: string) =>
  page
    .getByRole("main")
    .getByRole("link", { name: new RegExp(`^${name}( |$)`) })
    .first();

/** Presses Tab until the element has the focus. */
async function tabTo(page: Page, element: Locator): Promise<void> {
  await element.waitFor();
  for (let presses = 0; presses < 60; presses++) {
    if ((await element.and(page.locator(":focus")).count()) === 1) return;
    await page.keyboard.press("Tab");
  }
  throw new Error(`Tab does not reach ${String(element)}`);
}

/** Types the name and the password. The result also lists each request of the page that a policy refuses. */
async function atLogin(user: string): Promise<{ page: Page; refused: string[] }> {
  const page = await newPage();
  const refused: string[] = [];
  page.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  await page.goto(nodes.url(""));
  await tabTo(page, page.getByLabel("Username"));
  await page.keyboard.insertText(user);
  await page.keyboard.press("Tab");
  await page.keyboard.insertText(PASSWORD);
  return { page, refused };
}

/** Logs in, and follows links from the start page. */
async function visit(user: string, ...names: readonly string[]): Promise<Page> {
  const { page } = await atLogin(user);
  await page.keyboard.press("Enter");
  for (const name of names) await folderLink(page, name).click();
  return page;
}

async function copy(page: Page, { engine = "secret/", name = "" }): Promise<void> {
  await button(page, "Copy or move").click();
  await button(page.getByRole("dialog"), "Copy").click();
  await page.getByLabel("To engine").selectOption(engine);
  await page.getByLabel("New name").fill(name);
}

describe("a developer with a narrow policy", () => {
  it.each(["in five clicks", "by keyboard alone"])("changes a secret %s, and meets no refusal", async (way) => {
    const { page, refused } = await atLogin("dana");
    await page.evaluate("window.clicks = 0; addEventListener('pointerdown', () => window.clicks++, true)");
    const choose = async (element: Locator): Promise<void> => {
      if (way === "in five clicks") return element.click();
      await tabTo(page, element);
      return page.keyboard.press("Enter");
    };
    await choose(button(page, "Log in"));
    await choose(folderLink(page, "secret/apps/shop/dev/"));
    await choose(link(page, "mail"));
    await choose(button(page, "Change token"));
    await page.keyboard.type(`${way}\n`);
    await button(page, "Save").and(page.locator("[aria-disabled=false]")).waitFor();
    await choose(button(page, "Save"));
    await sees(page, "Saved.");
    expect(await stored("shop/dev/mail")).toEqual({ token: way });
    expect(await page.evaluate("window.clicks")).toBe(way === "in five clicks" ? 5 : 0);
    expect(refused).toEqual([]);
  });

  it("walks down from the engine along the own rules, and may leave out a folder's last slash", async () => {
    const { page, refused } = await atLogin("dana");
    await page.keyboard.press("Enter");
    await link(page.getByRole("navigation", { name: "Sections" }), "Secrets").click();
    await folderLink(page, "secret/").click();
    for (const name of ["apps/", "shop/", "dev/"]) await link(page, name).click();
    await link(page, "database").waitFor();
    await inspect(page, "developer-folder");
    for (const [path, name] of Object.entries({ "apps/shop/dev": "database", apps: "shop/" })) {
      await page.goto(nodes.url(`secrets/secret/${path}`));
      await link(page, name).waitFor();
    }
    expect(refused).toEqual([]);
  });

  it("drops a file as Windows saves it, and keeps the other keys", async () => {
    await put("shop/dev/web", { KEPT: "1", PORT: "80" });
    const page = await visit("dana", "secret/apps/shop/dev/", "web", "Import .env");
    await page.getByLabel("Lines of the file").fill("A=1\nB='hunter2");
    await sees(page, "line 2: the value of B has no closing '");
    const bytes = [...Buffer.from('\ufeff# web\r\nexport PORT=8080\r\nKEY="é\r\nb"\r\nPW=a#b\r\n', "utf16le")];
    await page.evaluate(`{
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([new Uint8Array(${JSON.stringify(bytes)})], ".env"));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
    }`);
    await sees(page, "line 5: the value of PW has a # that is kept");
    await inspect(page, "import");
    await button(page, "Review changes").click();
    await confirm(page, "Save");
    expect(await stored("shop/dev/web")).toEqual({ KEPT: "1", PORT: "8080", KEY: "é\nb", PW: "a#b" });
  });
});

describe("a team's lead", () => {
  it("sees the folders side by side without values, and only the keys of production", async () => {
    const page = await visit("lee", "secret/apps/", "shop/", "Compare");
    const table = page.getByRole("table", { name: "Comparison" });
    await table.waitFor();
    await inspect(page, "compare");
    await page.getByLabel("Filter by secret or key").fill("database");
    const rows = async () =>
      (await table.getByRole("row").allInnerTexts()).map((row) => row.replace(/\s+/g, " ").trim());
    await expect
      .poll(async () => (await rows()).toSpliced(1, 1))
      .toEqual([
        "Secret and key dev/ staging/ production/",
        "debug value A missing missing",
        "host value A value B not readable",
        "password value A value A not readable",
        "port value A value A not readable",
      ]);
    await button(page, "Remove secret/apps/shop/production/").click();
    await button(page, "Remove secret/apps/shop/production/").waitFor({ state: "detached" });
    await button(page, "Equal").click();
    await expect.poll(async () => (await rows()).slice(2)).toEqual(["password equal equal", "port equal equal"]);
    await button(page, "Missing").click();
    await expect.poll(rows).toContainEqual(expect.stringMatching(/^mail exists .*missing$/));
    expect(await page.content()).not.toMatch(/hunter|db\.dev/);
  });

  it.each(["secret/apps/", "old/"])("saves a secret per variable in %s, all or none", async (folder) => {
    const write = (value: string) => (folder === "old/" ? api("POST", "old/B", { value }) : put("B", { value }));
    const read = async (name: string) => (folder === "old/" ? (await api("GET", `old/${name}`)).data : stored(name));
    const page = await visit("lee", folder, "Import .env");
    await page.getByLabel("Lines of the file").fill("A=1\nB=2\n");
    await button(page, "A secret per variable").click();
    await button(page, "Review changes").click();
    await sees(page, "This writes 2 secrets");
    await write("theirs");
    await button(page, "Save").click();
    await sees(page, "Nothing was saved");
    await expect(read("A")).rejects.toThrow("404");
    await sees(page.getByRole("dialog"), /^changed$/);
    if (folder !== "old/") await inspect(page, "import-conflict");
    await confirm(page, "Save anyway");
    await sees(page, "Saved 2 secrets.");
    expect([await read("A"), await read("B")]).toEqual([{ value: "1" }, { value: "2" }]);
  });

  it("copies a folder with its versions, and a secret to an engine without versions and back", async () => {
    for (const n of ["1", "2"]) await put("blog/dev/key", { n });
    const page = await visit("lee", "secret/apps/", "blog/", "dev/");
    await link(page, "key").waitFor();
    await copy(page, { name: "apps/blog/test" });
    await sees(page, "strongroom kv copy secret/apps/blog/dev/ secret/apps/blog/test/");
    await inspect(page, "copy");
    await confirm(page, "Copy folder");
    await sees(page, "Copied 1 secret from secret/apps/blog/dev/.");
    expect(await versionsOf("blog/test/key")).toEqual(["1", "2"]);

    await link(page, "key").click();
    await sees(page, "Version 2");
    await copy(page, { engine: "old/" });
    await confirm(page, "Copy secret");
    await sees(page, "strongroom kv get old/key");
    expect(await versionsOf("blog/test/key")).toEqual(["1", "2"]);

    await button(page, "Copy to").click();
    await page.getByLabel("To engine").selectOption("secret/");
    await page.getByLabel("New name").fill("apps/blog/back");
    await confirm(page, "Copy secret");
    expect(await stored("blog/back")).toEqual({ n: "2" });
  });

  it("lets a key follow another secret and stops that, sees its consumers, and resumes their rollout", async () => {
    await put("source#1", { password: "first" });
    const { created_time: time } = JSON.parse((await put("web", { user: "web" })).text).data;
    const token = await nodes.tokenWith("web", 'path "secret/data/apps/web" { capabilities = ["read"] }');
    const own = { host: "web-1", instance: "shop" };
    const secrets = [{ path: "secret/data/apps/web", version: 1, time }];
    await api("POST", "sys/consumer-reports", { ...own, secrets }, token);
    const turn = { ...own, group: "web", turn: "0123456789abcdef" };
    await api("POST", "sys/rollouts/join", { ...own, group: "web" }, token);
    await api("POST", "sys/rollouts/take", turn, token);
    await api("POST", "sys/rollouts/finish", { ...turn, result: "failed", reason: "exit code 1" }, token);

    const page = await visit("lee", "secret/apps/", "web", "References");
    await button(page, "Follow a secret").click();
    await page.getByLabel("Key", { exact: true }).fill("password");
    await page.getByLabel("Source").fill("secret/apps/source#1#password");
    await confirm(page, "Follow");
    await link(page, "secret/apps/source#1").waitFor();
    await inspect(page, "references");
    expect(await stored("web")).toEqual({ user: "web", password: "first" });

    await link(page, "Values").click();
    await button(page, "Change password").click();
    await page.keyboard.type("mine\n");
    await sees(page, "follows secret/apps/source#1#password, which undoes this change");
    for (const name of ["Back", "Discard"]) await button(page, name).click();
    await link(page, "References").click();
    await button(page, "Stop").click();
    await confirm(page, "Stop");
    await sees(page, "No key follows another secret");
    await sees(page, "The key password no longer follows its source.");

    await link(page, "Consumers").click();
    await sees(page, "1 outdated");
    await sees(page, "web-1/shop: failed, exit code 1");
    await inspect(page, "consumers");
    await button(page, "Resume").click();
    await confirm(page, "Resume");
    await sees(page.getByRole("table", { name: "Rollouts" }), "idle");
    expect(await page.getByRole("main").innerText()).not.toMatch(/Who read this|Report a leak/);
    await button(page, "Forget").click();
    await confirm(page, "Forget");
    await sees(page, "1 stopped");
  });
});
