import type { Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { browsers, button, inspect, logIn, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const newPage = browsers();
const nodes = consoleCluster(1, async ({ api }) => {
  for (const type of ["pki", "database"]) await api("POST", `sys/mounts/${type}`, { type });
  await api("POST", "sys/auth/userpass", { type: "userpass" });
  await api("POST", "pki/roles/web", { key_type: "ec", ou: ["a,b"] });
});
const { api } = nodes;

const field = (page: Page, name: string) => page.getByLabel(name, { exact: true });

async function open(path: string): Promise<Page> {
  const page = await newPage();
  await logIn(page, nodes.url(path), nodes.cluster.rootToken);
  return page;
}

describe("a generated form", () => {
  it("splits a list at its commas, unless an item is quoted", async () => {
    const page = await open("logins/token/roles/ci");
    await field(page, "allowed_policies_glob").fill("*");
    await field(page, "disallowed_policies").fill("shop,pay");
    await page.getByRole("option", { name: "shop, pay 2 entries" }).click();
    await sees(page, "disallowed_policies=shop disallowed_policies=pay");
    await field(page, "allowed_policies_glob").press("Enter");
    await sees(page, "Saved.");
    expect((await api("GET", "auth/token/roles/ci")).data).toHaveProperty("disallowed_policies", ["pay", "shop"]);

    await page.goto(nodes.url("engines/pki/roles/web"));
    expect(await field(page, "ou").inputValue()).toBe('"a,b"');
    await button(page, "Add to ou").click();
    await field(page, "ou 2").fill("c, d");
    await sees(page, "2 items.");
    await inspect(page, "form-role");
    await button(page, "Save").click();
    await sees(page, "Saved.");
    expect((await api("GET", "pki/roles/web")).data).toHaveProperty("ou", ["a,b", "c", "d"]);
  });

  it("points out a pasted line break, removes it only when asked, and submits on Enter", async () => {
    const page = await open("logins/userpass/users/mia");
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await field(page, "password").click();
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify("hunter2\u200b\n")})`);
    await page.keyboard.press("Control+V");
    await sees(page, "a zero-width space at the end and a line break at the end");
    expect(await field(page, "password").inputValue()).toBe("hunter2\u200b\n");
    await inspect(page, "form-invisible");
    await button(page, "Remove invisible characters").click();
    await sees(page, "-ask=password");
    expect(await field(page, "password").getAttribute("class")).toBe("masked");
    await button(page, "Show password").click();
    expect(await field(page, "password").getAttribute("class")).toBe("");
    await field(page, "password").press("Enter");
    await sees(page, "Saved.");
    expect((await api("POST", "auth/userpass/login/mia", { password: "hunter2" })).auth).toHaveProperty(
      "metadata.username",
      "mia",
    );
  });

  it("shows the fields of the chosen database, the required ones first", async () => {
    const page = await open("engines/database/config/shop");
    const shown = () => page.locator(".inputs label:visible").allInnerTexts();
    await field(page, "plugin_name").selectOption("redis-database-plugin");
    expect(await shown()).toEqual(["plugin_name", "host", "port", "username", "password", "tls", "allowed_roles"]);
    await field(page, "plugin_name").selectOption("postgresql-database-plugin");
    expect(await shown()).toEqual(["plugin_name", "connection_url", "username", "password", "allowed_roles"]);
    await inspect(page, "form-database");
  });
});
