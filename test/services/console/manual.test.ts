/** The manual in a browser: from the console, from a sealed node, and from a disk. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { ERROR_CODES } from "@strongroom/api/testing";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { DevServer } from "../dev-process.ts";
import { browsers, button, inspect, link, logIn, sees } from "./browser.ts";

const open = browsers();
const home = mkdtempSync(join(tmpdir(), "strongroom-manual-"));
let server: DevServer;

beforeAll(async () => {
  server = await DevServer.start(home);
  // A clone builds each site at its first visit.
  for (const site of ["ui/", "ui/docs/"]) {
    const isBuilt = async () => expect((await fetch(`${server.address}/${site}`)).status).toBe(200);
    await vi.waitFor(isBuilt, { interval: 250, timeout: 80_000 });
  }
});
afterAll(async () => {
  await server?.close();
  rmSync(home, { recursive: true, force: true });
});

const title = (page: Page) => page.getByRole("heading", { level: 1 }).innerText();

/** Types into the open search, and returns the addresses of the results. */
async function search(page: Page, query: string): Promise<string[]> {
  await page.getByRole("combobox").fill(query);
  await sees(page.getByRole("dialog").getByRole("status"), /result/);
  return page.evaluate(`[...document.querySelectorAll("[role=option]")].map(({ href }) => href)`);
}

describe("the console", () => {
  it("links a page to its guide, and an error to the explanation of its code", async () => {
    await server.ask("POST", "sys/mounts/cards", { type: "transit" });
    const page = await open();
    const follow = async (name: string | RegExp): Promise<Page> => {
      const [tab] = await Promise.all([page.waitForEvent("popup"), page.getByRole("link", { name }).first().click()]);
      await tab.waitForLoadState();
      return tab;
    };
    await logIn(page, `${server.address}/ui/engines/cards/`, "root");
    await expect.poll(() => link(page, "Guide").getAttribute("href")).toBe("/ui/docs/guides/engines/transit.html");
    await inspect(page, "manual-console");
    await sees(await follow(/^Guide$/), "strongroom secrets enable transit");

    const stranger = await open();
    await stranger.goto(`${server.address}/ui/`);
    await button(stranger, "Password").click();
    await stranger.getByLabel("Username").fill("nobody");
    await stranger.getByLabel("Password", { exact: true }).fill("wrong");
    await button(stranger, "Log in").click();
    const about = stranger.getByRole("link", { name: /^About the error/ });
    const code = await about.locator("code").innerText();
    await inspect(stranger, "manual-error");
    await stranger.goto(`${server.address}${await about.getAttribute("href")}`);
    expect(await stranger.locator(":target").innerText()).toBe(code);
    const anchors = await stranger.evaluate(`[...document.querySelectorAll("h2")].map(({ id }) => id)`);
    expect(anchors).toEqual(expect.arrayContaining([...ERROR_CODES]));
  });
});

describe("the manual of a sealed node", () => {
  beforeAll(async () => {
    await fetch(`${server.address}/v1/sys/seal`, { method: "POST", headers: { "X-Vault-Token": "root" } });
    expect((await fetch(`${server.address}/v1/sys/health`)).status).toBe(503);
  });

  it("is searched by keyboard, with internals only on request, and loads nothing from another host", async () => {
    const page = await open({ permissions: ["clipboard-read", "clipboard-write"] });
    const origins = new Set<string>();
    page.on("request", (request) => origins.add(new URL(request.url()).origin));
    await page.goto(`${server.address}/ui/docs`);
    const parts = page.getByRole("navigation", { name: "Parts" });
    expect(await parts.getByRole("link").allInnerTexts()).toEqual(["Start", "Guides", "Reference", "Internals"]);
    await inspect(page, "manual-front");

    await page.keyboard.press("/");
    expect((await search(page, "cas_required")).join()).toContain("/reference/http/secrets/kv.html#");
    expect((await search(page, "max stale ms")).join()).toContain("/reference/libraries/node.html#");
    expect((await search(page, "-on-change"))[0]).toContain("/clients/");
    expect((await search(page, "how do I rotate without downtme"))[0]).toMatch(/clients\/rotation\.html$/);
    expect((await search(page, "MiniSearch Eleventy")).join()).not.toContain("/adr/");
    await page.getByLabel("Include internals").check();
    await expect.poll(() => search(page, "MiniSearch Eleventy")).toContainEqual(expect.stringContaining("/adr/0070"));
    await page.getByLabel("Include internals").uncheck();
    const [, second] = await search(page, "unseal");
    await inspect(page, "manual-search");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.waitForURL(second ?? "");

    await link(parts, "Start").click();
    await link(page.getByRole("main"), "First steps").click();
    await page.waitForURL(/first-steps/);
    await inspect(page, "manual-guide");
    await button(page.locator(".code", { hasText: "kv patch" }), "Copy").click();
    await button(page, "Copied").waitFor();
    expect(await page.evaluate("navigator.clipboard.readText()")).toMatch(
      /^strongroom kv patch .*\nstrongroom kv get .*$/,
    );
    expect([...origins]).toEqual([server.address]);
  });

  it("fits a phone, and folds away the tests of its guarantees", async () => {
    const page = await open({ viewport: { width: 390, height: 800 } });
    for (const address of ["reference/http/secrets/ssh.html", "start/install.html", "guarantees/console.html"]) {
      await page.goto(`${server.address}/ui/docs/${address}`);
      expect(await page.evaluate("document.documentElement.scrollWidth"), address).toBe(390);
    }
    const test = page.getByText("test/services/console/login.test.ts").first();
    expect(await test.isVisible()).toBe(false);
    await page.locator(".footnote-ref a").first().click();
    await test.waitFor();
    await button(page, "Pages").click();
    await inspect(page, "manual-pages");
    await link(page.getByRole("navigation", { name: "Pages" }), "Architecture").click();
    await expect.poll(() => title(page)).toBe("Architecture");
  });
});

describe("the manual on a disk", () => {
  it("can be searched without a network", async () => {
    const page = await open({ offline: true });
    await page.goto(pathToFileURL(resolve(import.meta.dirname, "../../../apps/manual/build/index.html")).href);
    await button(page, "Search").click();
    await search(page, "concepts");
    await page.keyboard.press("Enter");
    await expect.poll(() => title(page)).toBe("Concepts");
  });
});
