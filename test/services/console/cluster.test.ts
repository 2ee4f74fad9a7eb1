import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { commandAt } from "../three-nodes.ts";
import { browsers, button, confirm, inspect, logIn, sees } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

const newPage = browsers();
const nodes = consoleCluster(3);
const { api, url, tokenWith } = nodes;

describe("the cluster's page", () => {
  it("shows a narrow token the nodes and their load, and no action", async () => {
    const token = await tokenWith("watcher", 'path "sys/overview" { capabilities = ["read"] }');
    const page = await newPage();
    await logIn(page, url(""), token);
    await page.getByRole("link", { name: "The cluster is healthy" }).click();
    await sees(page, "3 of 3 serving");
    await sees(page.getByRole("listitem", { name: "node-1" }), /iB free/);
    // The requests go to another node than the one that serves the page.
    const refused = async () => {
      await nodes.cluster.request(1, { method: "GET", path: "secret/data/app", token });
      return page.getByRole("region", { name: "Errors" }).innerText();
    };
    await expect.poll(refused, { interval: 100 }).toMatch(/[1-9][\d.]* refused/);
    expect(await page.getByRole("button", { name: /^Actions/ }).count()).toBe(0);
    expect(await page.innerText("main")).not.toMatch("Backups");
    expect(await commandAt(nodes.cluster, 1, "operator overview")).toMatch(/node-2 +voter +\d+\.\d+\.\d+ +[\d.]+ GiB/);
  });

  it("shows the last backup and what expires, moves the leader, and shows it killed, and then the majority", async () => {
    const folder = mkdtempSync(join(tmpdir(), "strongroom-backups-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const auto = "sys/storage/raft/snapshot-auto";
    await api("POST", `${auto}/config/hourly`, {
      interval: "1h",
      retain: 2,
      storage_type: "local",
      path_prefix: folder,
    });
    await api("POST", "secret/data/vendor", { data: { key: "1" } });
    await api("POST", "secret/rotation/vendor", { period: "72h" });
    await expect
      .poll(async () => (await api("GET", `${auto}/status/hourly`)).data.last_success_bytes)
      .toBeGreaterThan(0);
    const page = await newPage();
    await logIn(page, url("cluster"), nodes.cluster.rootToken);
    await sees(page, "last run succeeded");
    await page.getByRole("row", { name: /secret\/vendor.*in 3 days/ }).waitFor();

    const victim = (await nodes.cluster.leader()) === 1 ? 0 : 1;
    const card = page.getByRole("listitem", { name: `node-${victim}` });
    await button(page, `Actions on node-${victim}`).click();
    await button(page, "Make it the leader…").click();
    await confirm(page, "Make it the leader");
    await sees(card, /^leader$/);
    await inspect(page, "cluster");

    await nodes.cluster.kill(victim);
    await sees(card, "offline");
    await sees(card, "follower");
    await sees(page, "0 nodes");
    await inspect(page, "cluster-degraded");
    await button(page, "Actions on node-2").click();
    await button(page, "Remove it…").click();
    await sees(page, "Afterwards 1 of 2 voters are online. That is no majority");
    expect(await button(page, "Remove it").isDisabled()).toBe(true);
    await inspect(page, "cluster-consequence");

    await page.goto(url(""));
    await sees(page, `remove-peer 'node-${victim}'`);
    await sees(page, "The cluster is failing");
    await nodes.cluster.kill(1 - victim);
    const visitor = await newPage();
    await visitor.goto(url(""));
    for (const each of [page, visitor]) await sees(each, `node-${1 - victim} cannot be reached`);
    await inspect(page, "start-no-leader");
  });
});
