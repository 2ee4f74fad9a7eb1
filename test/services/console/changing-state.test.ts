/** The state changes under an open dialog or a result: by another client, a change of leader or a restart. */
import type { Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { commandAt } from "../three-nodes.ts";
import { browsers, button, confirm, inspect, link, logIn, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

/** The node that serves the pages. */
const SERVING = 2;

const newPage = browsers();
const nodes = consoleCluster(3);
const { api, url } = nodes;
const put = (name: string, data: object) => api("POST", `secret/data/${name}`, { data });
const stored = async (name: string) => (await api("GET", `secret/data/${name}`)).data.data;
const press = (page: Page, name: string) => button(page.getByRole("dialog"), name).click();

async function open(address: string, ...buttons: readonly string[]): Promise<Page> {
  const page = await newPage();
  await logIn(page, url(address), nodes.cluster.rootToken);
  for (const name of buttons) await button(page, name).click();
  return page;
}

/** Moves the leadership to a node that does not serve the pages, and returns that. */
async function moveLeader(): Promise<number> {
  const next = (await nodes.cluster.leader()) === 0 ? 1 : 0;
  await commandAt(nodes.cluster, SERVING, `operator raft transfer-leader node-${next}`);
  await expect.poll(() => nodes.cluster.leader()).toBe(next);
  return next;
}

async function give(page: Page, shares: readonly string[]): Promise<void> {
  for (const [index, share] of shares.entries()) {
    if (index > 0) await button(page, "Give another share").click();
    await page.getByLabel("Your key share").fill(share);
    await button(page, "Give my share").click();
  }
}

async function quorum(): Promise<readonly string[]> {
  return nodes.cluster.unsealKeys.slice(0, JSON.parse((await api("GET", "sys/seal-status")).text).t);
}

describe("an open dialog", () => {
  it("that confirms an action lists a colleague's key before it removes it, and acts once", async () => {
    for (const n of ["1", "2"]) await put("restored", { n });
    const page = await open("secrets/secret/restored?view=versions", "Restore");
    await sees(page.getByRole("dialog"), /^changed$/);
    await put("restored", { n: "2", theirs: "1" });
    await button(page.getByRole("dialog"), "Restore").dblclick({ delay: 300 });
    for (const text of ["Nothing was done", "theirs"]) await sees(page.getByRole("dialog"), text);
    await inspect(page, "restore-conflict");
    expect(await stored("restored")).toEqual({ n: "2", theirs: "1" });
    await confirm(page, "Restore anyway");
    await sees(page, "Restored version 1 as version 4.");
  });

  it("that reviews an edit does not fork a secret that has moved", async () => {
    await put("edited", { n: "1" });
    const page = await open("secrets/secret/edited", "Change n");
    await page.keyboard.type("2\n");
    await sees(page, "Save secret/edited?");
    await api("POST", "secret/move/edited", { destination: "secret/moved" });
    await press(page, "Save");
    await sees(page, "secret/edited was moved or deleted meanwhile");
    await expect(stored("edited")).rejects.toThrow("404");
  });

  it("that reviews a promotion does not revive a deleted destination", async () => {
    await put("shop/stg/env", { GAP: "1" });
    await put("shop/prd/env", { OWN: "1" });
    const page = await open("secrets/secret/shop/?view=compare");
    await page.getByLabel("Promote from").selectOption({ label: "stg/" });
    await page.getByLabel("To", { exact: true }).selectOption({ label: "prd/" });
    for (const name of ["Choose 1 missing key", "Review changes"]) await button(page, name).click();
    await sees(page, "This writes 1 secret");
    await api("POST", "secret/delete/shop/prd/env", { versions: [1] });
    await press(page, "Save");
    await sees(page, "secret/shop/prd/env was deleted meanwhile");
    await expect(stored("shop/prd/env")).rejects.toThrow("404");
  });

  it("that restores a policy shows the other client's text first", async () => {
    const write = (may: string) =>
      api("POST", "sys/policies/acl/shop", { policy: `path "a" { capabilities = ["${may}"] }` });
    for (const may of ["read", "list"]) await write(may);
    const page = await open("access/policies/shop?view=history");
    await link(page, "Version 1").click();
    await button(page, "Restore").click();
    await sees(page.getByRole("dialog"), '"list"');
    await write("deny");
    await press(page, "Restore");
    for (const text of ["Nothing was done", '"deny"']) await sees(page.getByRole("dialog"), text);
    expect((await api("GET", "sys/policies/acl/shop")).data.policy).toContain("deny");
  });

  it("that shares a folder makes one credential for a double click, and withdraws it when it ends", async () => {
    await put("service/db", { n: "1" });
    const tokens = async () =>
      (await commandAt(nodes.cluster, SERVING, "list auth/token/accessors")).split("\n").length;
    const page = await open("secrets/secret/service/", "Share", "Application");
    const before = await tokens();
    await page.getByLabel("Name", { exact: true }).fill("web");
    await button(page, "Create access").dblclick({ delay: 300 });
    await button(page, "End the access of web").click();
    expect(await tokens()).toBe(before + 1);
    await button(page, "End access").click();
    await sees(page, "The access of web has ended.");
  });

  it("that approves a change applies it once, after a change of leader and a restart of the new one", async () => {
    const { cluster } = nodes;
    await put("bank/db", { n: "1" });
    await api("POST", "sys/auth/userpass", { type: "userpass" });
    const person = async (name: string, ...roles: readonly string[]): Promise<Page> => {
      await api("POST", `auth/userpass/users/${name}`, { password: "correct horse" });
      const { auth } = await api("POST", `auth/userpass/login/${name}`, { password: "correct horse" });
      for (const role of roles) await api("POST", `sys/shares/secret/bank/${role}:person:${name}`, {});
      const page = await newPage();
      await logIn(page, url("secrets/secret/bank/db"), auth.client_token);
      return page;
    };
    const [hers, his] = [await person("eva", "editor"), await person("max", "viewer", "approver")];
    await button(hers, "Change n").click();
    await hers.keyboard.type("2\n");
    for (const name of ["Save", "Ask for approval"]) await press(hers, name);
    await hers.getByLabel("Reason").fill("Release 42");
    await button(hers, "Ask").dblclick();
    await sees(hers, "you need not return");

    await his.goto(url(""));
    const waiting = his.getByRole("main").getByRole("link", { name: "Change secret/bank/db" });
    await waiting.first().waitFor();
    expect(await waiting.count()).toBe(1);
    await waiting.click();
    await button(his, "Approve").click();
    const leader = await moveLeader();
    await cluster.kill(leader);
    await cluster.restart(leader);
    await cluster.openNode(leader);
    await confirm(his, "Approve");
    for (const page of [his, hers]) await sees(page, "The change was applied.");
    expect(JSON.parse((await api("GET", "secret/metadata/bank/db")).text).data.current_version).toBe(2);
  }, 120_000);
});

describe("a result", () => {
  it("with new key shares is withdrawn when the leader changes before they are confirmed", async () => {
    const page = await open("");
    await page.goto(url("ceremony/rekey"));
    await button(page, "Start the ceremony").click();
    await give(page, await quorum());
    await sees(page, "will be needed once they are confirmed");
    await moveLeader();
    await sees(page, "The new shares are not valid");
  });

  it("of an unseal gives way to the form after a restart, and the cluster's page shows no dead node as live", async () => {
    const { cluster } = nodes;
    const shares = await quorum();
    const overview = await open("cluster");
    await sees(overview, "3 of 3 serving");
    await cluster.kill(SERVING);
    await sees(overview, "The state of the cluster is not known");
    expect(await overview.innerText("main")).not.toContain("unsealed");
    await overview.close();
    await cluster.restart(SERVING);
    await cluster.leader();

    const page = await newPage();
    await page.goto(url("ceremony/unseal"));
    await give(page, shares);
    await sees(page, "The cluster is unsealed");
    await cluster.kill(SERVING);
    await cluster.restart(SERVING);
    await page.getByLabel("Your key share").waitFor();
    expect(await page.innerText("main")).not.toContain("The cluster is unsealed");
  }, 120_000);
});
