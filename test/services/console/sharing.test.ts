/** A team's first minutes on a new cluster, by keyboard alone: a .env file, a colleague, a share and a running program. */
import type { Locator, Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { runScript } from "../docs/guide.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";
import { browsers, button, inspect, link, logInAs, PHONE, pressByKeyboard, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const FIELDS_MAX = 12;
const PASSWORD = "correct horse battery";

const newPage = browsers();
// A new cluster has one engine, and an administrator in a group.
const nodes = consoleCluster(1, async ({ api }) => {
  const capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"];
  await api("POST", "sys/policies/acl/admin", {
    policy: `path "*" { capabilities = ${JSON.stringify(capabilities)} }`,
  });
  await api("POST", "sys/auth/userpass", { type: "userpass", config: { listing_visibility: "unauth" } });
  await api("POST", "auth/userpass/users/ada", { password: PASSWORD });
  const { auth } = await api("POST", "auth/userpass/login/ada", { password: PASSWORD });
  await api("POST", "identity/group", { name: "admins", policies: ["admin"], member_entity_ids: [auth.entity_id] });
  await api("POST", "secret/data/payroll/salaries", { data: { ada: "1" } });
});

const filled: string[] = [];

/** Reaches a field with Tab, and types into it. A choice is made by its first letter. */
async function fill(page: Page, field: Locator, text: string): Promise<void> {
  await tabTo(page, field);
  await page.keyboard.type(text);
  filled.push(text);
}

async function tabTo(page: Page, element: Locator): Promise<void> {
  await element.waitFor();
  for (let presses = 0; (await element.and(page.locator(":focus")).count()) === 0; presses++) {
    if (presses === 100) throw new Error(`Tab does not reach ${String(element)}`);
    await page.keyboard.press("Tab");
  }
}

const field = (within: Page | Locator, name: string): Locator => within.getByLabel(name, { exact: true });
const tile = (page: Page, name: string): Locator => page.getByRole("main").getByRole("link", { name }).first();

describe("sharing a folder", () => {
  let line = "";
  const start = () =>
    runScript(line.replace("PROGRAM", "printenv DB_PASSWORD"), {
      environment: { VAULT_CACERT: nodes.cluster.caCertificateFile },
    });

  it("leads from a .env file to a colleague's access and a running program, with few fields and no mouse", async () => {
    const page = await newPage();
    const press = (target: Locator) => pressByKeyboard(page, target);
    await page.goto(nodes.url(""));
    await fill(page, field(page, "Username"), "ada");
    await fill(page, field(page, "Password"), PASSWORD);
    await page.keyboard.press("Enter");
    await press(tile(page, "secret/"));
    await press(link(page, "Import .env"));
    await field(page, "Lines of the file").waitFor();
    await page.evaluate(`{
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(["DB_USER=shop\\nDB_PASSWORD=hunter2\\n"], ".env"));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
    }`);
    filled.push(".env");
    await sees(page, "Found 2 variables.");
    await fill(page, field(page, "Name"), "shop/env");
    await page.keyboard.press("Enter");
    await press(button(page.getByRole("dialog"), "Save"));
    await page.waitForURL(/shop\/env$/);
    await press(
      page
        .getByRole("main")
        .getByRole("link", { name: /^shop\/?$/ })
        .first(),
    );

    await press(button(page, "Share"));
    const dialog = page.getByRole("dialog", { name: "Share secret/shop/" });
    await fill(page, field(dialog, "Name"), "ann");
    await fill(page, field(dialog, "Role"), "E");
    await press(button(dialog, "Invite a person"));
    await press(button(page, "Invite"));
    const invitation = await field(page, "Link").inputValue();
    await press(button(page.getByRole("dialog", { name: "Invitation for ann" }), "Done"));
    await press(button(dialog, "Share"));
    await sees(dialog, "Shared with ann as editor.");
    await press(button(dialog, "Application"));
    await field(dialog, "Logs in with").waitFor();
    await fill(page, field(dialog, "Name"), "web");
    await page.keyboard.press("Enter");
    await button(dialog, "End the access of web").waitFor();
    await inspect(page, "share");
    await press(button(dialog, "Show the line"));
    line = await dialog.locator(".value code").innerText();
    await page.keyboard.press("Escape");
    await press(button(page, "Log out"));
    await field(page, "Username").waitFor();
    expect(await start()).toBe("hunter2\n");

    const hers = await newPage();
    await hers.goto(invitation);
    await fill(hers, field(hers, "Password"), PASSWORD);
    await hers.keyboard.press("Enter");
    await pressByKeyboard(hers, tile(hers, "secret/shop/"));
    await pressByKeyboard(hers, link(hers.getByRole("main"), "env").first());
    await sees(hers, "DB_PASSWORD");
    expect(await hers.innerText("body")).not.toContain("payroll");
    expect(filled.length).toBeLessThanOrEqual(FIELDS_MAX);
    expect(filled.join()).not.toMatch(/path "|[0-9a-f]{8}-/);
  });

  it("requires approval, moves the folder with its shares, and ends the application", async () => {
    const page = await newPage();
    await page.goto(nodes.url("secrets/secret/shop/"));
    await logInAs(page, "ada", PASSWORD);
    await button(page, "Share").click();
    await tabTo(page, field(page, "Require approval for changes"));
    await page.keyboard.press("Space");
    await field(page, "Approvers").fill("ada");
    await field(page, "Write directly").fill("admins");
    await button(page, "Protect").click();
    await sees(page, "Changes in secret/shop/ need the approval of ada.");
    for (const line of [/write directly in secret.shop.: the group admins/, /person userpass-ada, through/])
      await sees(page, line);
    await page.keyboard.press("Escape");

    await button(page, "Copy or move").click();
    await button(page, "Move").click();
    await field(page, "New name").fill("payroll/");
    await button(page, "Move folder").click();
    await sees(page, "has other secrets, which the shares of secret/shop/ would open too");
    await field(page, "New name").fill("store/");
    await button(page, "Move folder").click();
    await button(page, "Emergency").click();
    await field(page, "Reason").fill("The shop has a new name");
    await button(page, "Change now").click();
    await sees(page, "the approvers are told");
    await page.goto(nodes.url("secrets/secret/store/"));
    line = line.replace("secret/shop/", "secret/store/");
    expect(await start()).toBe("hunter2\n");

    await button(page, "Share").click();
    await sees(page, "Changes in secret/store/ need the approval of ada.");
    await button(page, "End the access of web").click();
    await button(page, "End access").click();
    await sees(page, "do not reach secret/store/.");
    await button(page, "Mark as due").click();
    await sees(page, "Due for new values: 1 secret.");
    await expect(start()).rejects.toThrow("403");
  });
});

describe("the name of a secret", () => {
  it("is refused as a folder, and an empty folder tells of the shares that have stayed", async () => {
    await nodes.api("POST", "secret/data/lab/key", { data: { value: "1" } });
    await nodes.api("POST", "sys/shares/secret/lab/viewer:ada", {});
    const page = await newPage();
    await page.goto(nodes.url("secrets/secret/lab/key/"));
    await logInAs(page, "ada", PASSWORD);
    await button(page, "Share").click();
    await sees(page, /secret\/lab\/key is a secret.*Give its folder, secret\/lab\//i);
    expect(await field(page, "Require approval for changes").count()).toBe(0);
    await commandAt(nodes.cluster, 0, "kv metadata delete secret/lab/key");
    await page.goto(nodes.url("secrets/secret/lab/"));
    await sees(page, "Empty, but still shared or protected");
    await button(page, "Share").click();
    await sees(page, "The folder secret/lab/ has no secrets yet.");
  });
});

describe("a change in a protected folder", () => {
  const TECHNICAL = /data\/|\bcas\b|[{}]|userpass-|entity_|[0-9a-f]{8}-|\b[A-Za-z0-9]{24}\b|Ceremonies|\broot\b/;

  it.each([
    ["phone", "eva", "max", PHONE],
    ["desktop", "ida", "tom", { width: 1360, height: 860 }],
  ])("is asked for, approved and in use on a %s, in the words of people", async (width, editor, approver, viewport) => {
    const command = (line: string) => commandAt(nodes.cluster, 0, line);
    const folder = `secret/${width}/`;
    const invited = async (name: string, role: string): Promise<Page> => {
      const invitation = await command(`invite -field=link ${name}`);
      await nodes.api("POST", `sys/shares/${folder}${role}:person:${name}`, {});
      const page = await newPage({ viewport });
      await page.goto(invitation);
      await field(page, "Password").fill(PASSWORD);
      await page.keyboard.press("Enter");
      return page;
    };
    let steps = 0;
    /** Checks the screen that offers `target`, and presses that. */
    const step = async (target: Locator): Promise<void> => {
      const page = target.page();
      await target.waitFor();
      expect(await page.innerText("body")).not.toMatch(TECHNICAL);
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(viewport.width);
      const pictures = process.env["CONSOLE_SCREENSHOTS"];
      if (pictures !== undefined) await page.screenshot({ path: `${pictures}/change-${width}-${++steps}.png` });
      await target.click();
    };
    await command(`kv put ${folder}db DB_USER=shop DB_PASSWORD=old`);
    const his = await invited(approver, "approver");
    const hers = await invited(editor, "editor");
    await step(tile(hers, folder));
    await step(link(hers.getByRole("main"), "db").first());
    await step(button(hers, "Change DB_PASSWORD"));
    await field(hers, "Value of DB_PASSWORD").fill("fresh");
    for (const name of ["Review changes", "Save", "Ask for approval"]) await step(button(hers, name));
    await field(hers, "Reason").fill("The old one has leaked");
    await step(button(hers, "Ask"));
    await step(hers.getByText(`1 approval from "${approver}"`));

    await sees(his, "Your folders");
    await his.reload();
    await step(tile(his, `Change ${folder}db`));
    await step(button(his, "Approve"));
    await step(button(his.getByRole("dialog"), "Approve"));

    await sees(hers, "was saved as version 2.");
    await step(link(hers, `${folder}db`));
    await step(button(hers, "Show all values"));
    await sees(hers, "fresh");
    const environment = environmentAt(nodes.cluster, 0);
    expect(await runScript(`strongroom run ${folder} -- printenv DB_PASSWORD`, { environment })).toBe("fresh\n");
    await link(hers, "Versions").click();
    const restore = await button(hers, "Restore").boundingBox();
    expect(restore && restore.x + restore.width).toBeLessThan(viewport.width);
  });
});
