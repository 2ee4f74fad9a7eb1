/** The steps of engines/promote.md: an editor promotes keys into a protected folder, and one approval brings them to a program. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import type { Locator, Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";
import { browsers, button, inspect, link, PHONE, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const PROGRAM = 'echo "$DB_PASSWORD,$DB_POOL,$MAIL_HOST,$TIMEOUT"; exec sleep 600';
const POLL = { timeout: 45_000 };

const newPage = browsers();
const nodes = consoleCluster(1);
const command = (line: string) => commandAt(nodes.cluster, 0, line);
const tile = (page: Page, name: string): Locator => page.getByRole("main").getByRole("link", { name }).first();

/** Starts the program, and returns the line that each of its starts has printed. */
function startProgram(sources: readonly string[]): () => string[] {
  const words = [STRONGROOM, "run", "-on-change=restart", "-override", ...sources, "--", "/bin/sh", "-c", PROGRAM];
  const env = { ...CHILD_ENVIRONMENT, PATH: process.env["PATH"], ...environmentAt(nodes.cluster, 0) };
  const child = spawn(process.execPath, words, { env, stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill();
    await ended;
  });
  let output = "";
  child.stdout.on("data", (chunk) => (output += chunk));
  return () => output.split("\n").filter(Boolean);
}

describe("a promotion into a protected folder", () => {
  it.each([
    ["phone", "eva", "max", PHONE],
    ["desktop", "ida", "tom", { width: 1360, height: 860 }],
  ])("reaches a running program on a %s, and nobody visits a page twice", async (width, editor, approver, viewport) => {
    const app = `secret/${width}/`;
    for (const line of [
      `common-${width}/env TIMEOUT=1 MAIL_HOST=none`,
      `${width}/staging/db DB_PASSWORD=hunter2 DB_POOL=20`,
      `${width}/staging/mail MAIL_HOST=smtp.example.com`,
      `${width}/staging/web TIMEOUT=30 DEBUG=on`,
      `${width}/prod/db DB_PASSWORD=live`,
      `${width}/prod/mail MAIL_HOST=old.example.com`,
      `${width}/prod/web TIMEOUT=30`,
    ]) {
      await command(`kv put secret/${line}`);
    }
    const starts = startProgram([`secret/common-${width}/`, `${app}prod/`]);
    const visits = new Map<Page, string[]>();
    const invite = async (name: string, share: string): Promise<() => Promise<Page>> => {
      const invitation = await command(`invite -field=link ${name}`);
      await nodes.api("POST", `sys/shares/${share}:person:${name}`, {});
      return async () => {
        const page = await newPage({ viewport });
        await page.goto(invitation);
        await page.getByLabel("Password", { exact: true }).fill("correct horse battery");
        await page.keyboard.press("Enter");
        await sees(page, "Your folders");
        visits.set(page, [page.url()]);
        page.on("framenavigated", (frame) => visits.get(page)?.push(frame.url()));
        return page;
      };
    };
    let steps = 0;
    /** Checks the screen that shows `target`, and returns that. */
    const step = async (target: Locator): Promise<Locator> => {
      const page = target.page();
      await target.waitFor();
      await page.getByText("Loading…").first().waitFor({ state: "detached" });
      expect(await page.content()).not.toMatch(/hunter2|example\.com/);
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(viewport.width);
      const pictures = process.env["CONSOLE_SCREENSHOTS"];
      if (pictures !== undefined) await page.screenshot({ path: `${pictures}/promotion-${width}-${++steps}.png` });
      return target;
    };
    const press = async (target: Locator): Promise<void> => (await step(target)).click();
    const logInApprover = await invite(approver, `${app}prod/approver`);
    await nodes.api("POST", `sys/shares/${app}prod/viewer:person:${approver}`, {});
    const hers = await (await invite(editor, `${app}editor`))();
    await expect.poll(starts, POLL).toEqual(["live,,old.example.com,30"]);

    await tile(hers, app).click();
    await press(link(hers, "Compare"));
    await (await step(hers.getByLabel("Promote from"))).selectOption({ label: "staging/" });
    await hers.getByLabel("To", { exact: true }).selectOption({ label: "prod/" });
    await press(hers.getByLabel("Add DB_POOL in db"));
    await hers.getByLabel("Replace MAIL_HOST in mail").check();
    if (width === "desktop") await inspect(hers, "compare-chosen");
    for (const name of ["Review changes", "Save", "Ask for approval"]) await press(button(hers, name));
    await hers.getByLabel("Reason").fill("Release 42");
    await press(button(hers, "Ask"));
    await step(hers.getByText("you need not return"));

    const his = await logInApprover();
    const request = tile(his, `Change 2 secrets in ${app}prod/`);
    await sees(request, "added DB_POOL");
    await sees(request, "changed MAIL_HOST");
    await press(request);
    await press(button(his, "Approve"));
    const dialog = his.getByRole("dialog");
    for (const text of [`${app}prod/db`, "DB_POOL", "MAIL_HOST"]) await sees(dialog, text);
    if (width === "desktop") await inspect(his, "approve-promotion");
    await press(button(dialog, "Approve"));
    await step(his.getByText("The change was applied."));
    await step(hers.getByText("The change was applied."));

    await expect.poll(starts, POLL).toEqual(["live,,old.example.com,30", "live,20,smtp.example.com,30"]);
    expect(await command(`kv get -format=env ${app}prod/web`)).toBe("TIMEOUT=30");
    for (const urls of visits.values()) expect(urls).toEqual([...new Set(urls)]);
  });
});
