/** One of three voters is recovered, and the other two return. */
import { cpSync, readFileSync, renameSync, rmSync } from "node:fs";
import type { LocalCluster } from "@strongroom/cli";
import { expect, it } from "vitest";
import { joiningNodes } from "../joining-nodes.ts";
import { commandAt } from "../three-nodes.ts";

const OLD = [1, 2];
let cluster: LocalCluster;
joiningNodes(3, (created) => {
  cluster = created;
});

const dataDir = (): string => cluster.nodes[0]?.dataDir ?? "";
const logOf = (index: number): string => readFileSync(cluster.nodes[index]?.logFile ?? "", "utf8");

async function start(indices: readonly number[]): Promise<void> {
  await Promise.all(indices.map((index) => cluster.startNode(index)));
  for (const index of indices) await cluster.waitUntilServing(index);
}

/** Restarts the old voters, which dial the first node before they can elect a leader, and lets them write. */
async function expectOldVotersToServe(): Promise<void> {
  await Promise.all(OLD.map((index) => cluster.kill(index)));
  await start(OLD);
  for (const index of OLD) await commandAt(cluster, index, "kv put secret/old value=1");
}

it("lets the old voters serve beside a recovered node that is on hold, or a test copy", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await start(OLD);
  await cluster.waitForVoters(3);
  await cluster.mountKv();
  await Promise.all([0, ...OLD].map((index) => cluster.kill(index)));
  await commandAt(cluster, 0, `operator raft recover -in-place ${dataDir()}`);
  cpSync(dataDir(), `${dataDir()}.held`, { recursive: true });
  await start([0]);
  expect(await commandAt(cluster, 0, "status")).toMatch(/Restore Hold +true/);
  await expectOldVotersToServe();

  await commandAt(cluster, 0, "operator raft hold release -copy");
  await cluster.kill(0);
  await start([0]);
  expect(await commandAt(cluster, 0, "status")).toMatch(/Test Copy +true/);
  await expectOldVotersToServe();
}, 300_000);

it("stops them for good once the recovered node is released", async () => {
  await cluster.kill(0);
  rmSync(dataDir(), { recursive: true });
  renameSync(`${dataDir()}.held`, dataDir());
  await start([0]);
  await commandAt(cluster, 0, "operator raft hold release");
  for (const index of OLD) {
    await expect.poll(() => cluster.nodes[index]?.pid).toBeUndefined();
    expect(logOf(index)).toContain("has taken its place");
  }
  await commandAt(cluster, 0, "kv put secret/new value=1");
  await cluster.kill(0);
  await expect(cluster.startNode(1)).rejects.toThrow("recovered from survivors");
}, 300_000);
