/** A team's first minutes on a new cluster, by keyboard alone: a .env file, a colleague, a share and a running program. */
import type { Locator, Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { runScript } from "../docs/guide.ts";
import { browsers, button, inspect, link, logInAs, pressByKeyboard, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const FIELDS_MAX = 12;
const PASSWORD = "correct horse battery";

const newPage = browsers();
// A new cluster has one engine, and an administrator in a group.
const nodes = consoleCluster(async ({ api }) => {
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

  it("requires approval with one switch, moves the folder with its shares, and ends the application", async () => {
    const page = await newPage();
    await page.goto(nodes.url("secrets/secret/shop/"));
    await logInAs(page, "ada", PASSWORD);
    await button(page, "Share").click();
    await tabTo(page, field(page, "Require approval for changes"));
    await page.keyboard.press("Space");
    await sees(page, "Changes in secret/shop/ need the approval of userpass-ada.");
    await sees(page, /still write without it: person userpass-ada, group admins/);
    await page.keyboard.press("Escape");

    await button(page, "Copy or move").click();
    await button(page, "Move").click();
    await field(page, "New name").fill("payroll/");
    await button(page, "Move folder").click();
    await sees(page, "has other secrets, which the shares of secret/shop/ would open too");
    await field(page, "New name").fill("store/");
    await button(page, "Move folder").click();
    await sees(page, "Moved the share with the application web as viewer");
    line = line.replace("secret/shop/", "secret/store/");
    expect(await start()).toBe("hunter2\n");

    await button(page, "Share").click();
    await sees(page, "Changes in secret/store/ need the approval of userpass-ada.");
    await button(page, "End the access of web").click();
    await button(page, "End access").click();
    await sees(page, "No other way to the folder remains.");
    await button(page, "Mark as due").click();
    await sees(page, "Due for new values: 1 secret.");
    await expect(start()).rejects.toThrow("403");
  });
});
