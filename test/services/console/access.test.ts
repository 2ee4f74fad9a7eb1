import { describe, expect, it } from "vitest";
import { browsers, button, confirm, inspect, link, logIn, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const READER = 'path "secret/data/app/*" {\n  capabilities = ["read", "delete"]\n}\n';

const newPage = browsers();
const nodes = consoleCluster(3);
const { api, url, tokenWith } = nodes;

describe("the policy editor", () => {
  it("marks an error at its line, and shows who gains and loses before it saves, all by keyboard", async () => {
    await tokenWith("reader", READER);
    const page = await newPage();
    await logIn(page, url("access"), nodes.cluster.rootToken);
    await link(page, "reader").waitFor();
    await inspect(page, "policies");
    await page.getByLabel("Name", { exact: true }).pressSequentially("reader\n");
    await page.getByLabel("Policy text").fill(READER.replace("delete", "updat"));
    await sees(page, /^Line 2: invalid capability "updat"/);
    await sees(page.locator(".cm-lintRange-error"), '"updat"');
    await inspect(page, "policy");
    await page.getByLabel("Policy text").fill(READER.replace("delete", "update"));
    await page.getByRole("alert").waitFor({ state: "detached" });
    for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
    await page.getByRole("row", { name: /token-reader.*gains update.*loses delete/ }).waitFor();
    await inspect(page, "policy-review");
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.locator(":focus", { hasText: "Review changes" }).press("Enter");

    await api("POST", "sys/policies/acl/reader", { policy: `${READER}# theirs\n` });
    await button(page, "Save").click();
    await sees(page, "the policy changed during your edit");
    await sees(page.locator("del"), "# theirs");
    await confirm(page, "Save anyway");
    expect((await api("GET", "sys/policies/acl/reader")).data.policy).toBe(READER.replace("delete", "update"));
  });

  it("finds a rule at the end of a long policy, compares its versions, and restores one after a deletion", async () => {
    const rules = Array.from(
      { length: 600 },
      (_, i) => `path "secret/data/app-${i}" { capabilities = ["read"] }\n`,
    ).join("");
    for (const policy of [rules, `${rules}# second\n`]) await api("POST", "sys/policies/acl/long", { policy });
    const page = await newPage();
    await logIn(page, url(""), nodes.cluster.rootToken);
    await link(page, "Access").click();
    await link(page, "long").click();
    await button(page, "Find in the text").waitFor();
    await page.keyboard.press("Control+f");
    await page.keyboard.type("app-590\n");
    await sees(page.locator(".cm-searchMatch-selected"), "app-590");
    expect(await page.evaluate("scrollY")).toBeGreaterThan(0);
    await link(page, "Start").click();
    expect(await page.evaluate("scrollY")).toBe(0);
    await page.goBack();

    await link(page, "History").click();
    await sees(page.locator("ins"), "# second");
    await sees(page, "592 unchanged lines");
    await inspect(page, "policy-history");
    await button(page, "Delete").click();
    await page.getByLabel("Type long to confirm").fill("long");
    await confirm(page, "Delete");
    await page.goBack();
    await sees(page, "This policy ended");
    await link(page, "Version 1").click();
    await page.getByRole("heading", { name: "Version 1" }).waitFor();
    await button(page, "Restore").click();
    await confirm(page, "Restore");
    await page.getByRole("row", { name: /Version 3 in force restores 1/ }).waitFor();
    expect((await api("GET", "sys/policies/acl/long")).data.policy).toBe(rules);
  });
});

describe("the tools of access", () => {
  it("explain a narrow token's own requests, and lead an administrator to the granting line", async () => {
    const page = await newPage();
    await logIn(page, url("access"), await tokenWith("billing", `# Billing\n${READER}`));
    await page.getByLabel("Operation").selectOption("update");
    await page.getByLabel("API path").pressSequentially("secret/data/app/db\n");
    await sees(page, /^denied$/);
    await inspect(page, "explain");
    expect(await link(page, "Who can").count()).toBe(0);

    await button(page, "Log out").click();
    await logIn(page, url("access/who-can"), nodes.cluster.rootToken);
    await page.getByLabel("API path").pressSequentially("secret/data/app/db\n");
    await link(page, "billing, line 2").click();
    await expect.poll(() => page.evaluate("String(getSelection())")).toBe('path "secret/data/app/*" {');
  });
});

describe("the audit trail", () => {
  it("shows other nodes' requests live to an auditor, and finds them again", async () => {
    const auditor = await tokenWith("auditor", 'path "sys/audit-tail" { capabilities = ["read", "sudo"] }');
    const page = await newPage();
    await logIn(page, url("audit?path=secret/"), auditor);
    await sees(page, /^live$/);
    const { cluster } = nodes;
    await cluster.request(0, { method: "POST", path: "secret/data/<i>seen", body: '{"data":{"a":"1"}}' });
    await cluster.request(1, { method: "GET", path: "secret/data/hidden", token: auditor });
    await page.getByRole("row", { name: /root create secret\/data\/<i>seen ok/ }).waitFor();
    await page.getByRole("row", { name: /token-auditor read secret\/data\/hidden denied/ }).waitFor();
    await inspect(page, "audit-live");

    await link(page, "Search").click();
    await page.getByLabel("Errors only").check();
    await page.getByLabel("Path").pressSequentially("secret/\n");
    await sees(page, "strongroom audit search -path=secret/ -errors=true -since=1h");
    await page.getByRole("row", { name: /hidden/ }).waitFor();
    expect(await page.getByRole("row").count()).toBe(2);
    await inspect(page, "audit-search");
  });
});
