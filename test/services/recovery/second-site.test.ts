/** Non-voters follow a cluster, and become a new one when its voters are lost. */
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { expect, it } from "vitest";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt } from "../three-nodes.ts";

let cluster: LocalCluster;
let directory: string;
joiningNodes(3, (created, made) => {
  [cluster, directory] = [created, made];
});

const dataDir = (index: number): string => cluster.nodes[index]?.dataDir ?? "";
const status = async (index: number, path: string) => (await cluster.request(index, { method: "GET", path })).status;

it("non-voters serve requests, are not promoted, and do not count for the quorum", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.waitUntilServing(0);
  await cluster.mountKv();
  await commandAt(cluster, 0, "operator raft autopilot set-config -server-stabilization-time=1s");
  for (const index of [1, 2]) configure(cluster, index, { retry_join_as_non_voter: true });
  await Promise.all([1, 2].map((index) => cluster.startNode(index).then(() => cluster.waitUntilServing(index))));
  await commandAt(cluster, 1, "kv put secret/early value=1");
  await commandAt(cluster, 2, "kv get secret/early");
  await new Promise((resolve) => setTimeout(resolve, 3_000));
  expect((await commandAt(cluster, 1, "operator raft list-peers")).match(/false \(permanent\)/g)).toHaveLength(2);
  const state = await cluster.request(2, { method: "GET", path: "sys/storage/raft/autopilot/state" });
  expect(state.json?.data).toMatchObject({
    voters: ["node-0"],
    non_voters: expect.arrayContaining(["node-1", "node-2"]),
  });

  await cluster.kill(1);
  await commandAt(cluster, 2, "kv put secret/late value=2");
  await cluster.kill(2);
  await commandAt(cluster, 0, "kv put secret/lost value=3");
  await cluster.kill(0);
});

it("one command compares the survivors, says what may be lost, and makes a new cluster of the best", async () => {
  const file = join(directory, "node-1.snap");
  await commandAt(cluster, 1, `operator raft snapshot save -data-dir=${dataDir(1)} ${file}`);
  const compared = await commandAt(cluster, 2, `operator raft recover ${file} ${dataDir(2)}`);
  expect(compared).toMatch(/node-2 +false .*\n.*node-1 +false/);
  expect(compared).toMatch(/Writes after index \d+ .* may be lost.*Nothing was created/s);
  expect(await commandAt(cluster, 2, `operator raft recover ${dataDir(0)} ${file}`)).toContain(
    "No acknowledged write is lost",
  );

  const path = join(directory, "new");
  const mistyped = await run(["operator", "raft", "recover", `-data-dir=${path}`, file, `${dataDir(2)}x`]);
  expect([mistyped.code, mistyped.err]).toEqual([1, expect.stringContaining("-skip-unusable")]);
  await commandAt(cluster, 2, `operator raft recover -data-dir=${path} ${file} ${dataDir(2)}`);
  // The recovered node keeps the settings with which it joined the old cluster.
  configure(cluster, 2, { path }, { join_file: join(directory, "no-token") });
  await destroy(cluster, [1]);
  configure(cluster, 1, { retry_join_as_non_voter: false });
  await Promise.all([1, 2].map((index) => cluster.startNode(index).then(() => cluster.waitUntilServing(index))));
  await cluster.waitForVoters(2);
  const statuses = ["early", "late", "lost"].map((name) => status(1, `secret/data/${name}`));
  expect(await Promise.all(statuses)).toEqual([200, 200, 404]);
});

it("a returning voter of the old cluster does not become a member, and changes nothing", async () => {
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  await commandAt(cluster, 0, "kv put secret/stray value=4");
  await commandAt(cluster, 1, "kv put secret/new value=5");
  expect(await commandAt(cluster, 1, "operator raft list-peers")).not.toContain("node-0");
  expect([await status(1, "secret/data/stray"), await status(0, "secret/data/new")]).toEqual([404, 404]);
});
