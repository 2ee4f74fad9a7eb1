/** A cluster is restored from the folder of its original, which still serves. Each has one node. */
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { expect, it } from "vitest";
import { joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";

const [ORIGINAL, RESTORED] = [0, 1];
const AUTO = "sys/storage/raft/snapshot-auto";
const WAIT = { timeout: 120_000, interval: 500 };
let cluster: LocalCluster;
let folder: string;
joiningNodes(2, (created, directory) => {
  [cluster, folder] = [created, join(directory, "backups")];
});

const attempt = (index: number, line: string) => run(line.split(" "), { environment: environmentAt(cluster, index) });
const roles = async (): Promise<string> => commandAt(cluster, ORIGINAL, `operator raft snapshot list ${folder}`);

async function hasRival(index: number): Promise<boolean> {
  await commandAt(cluster, index, "kv put secret/app value=1");
  const { out, err } = await attempt(index, "status");
  return (out + err).includes("[critical] rival_cluster");
}

it("archives as a copy during its hold, and is not released while the original writes", async () => {
  for (const index of [ORIGINAL, RESTORED]) configure(cluster, index, { retry_join: [] });
  await cluster.startNode(ORIGINAL);
  await cluster.initialize();
  await cluster.waitUntilServing(ORIGINAL);
  await cluster.mountKv();
  const schedule = `storage_type=local path_prefix=${folder} interval=1h log_window=24h`;
  await commandAt(cluster, ORIGINAL, `write ${AUTO}/config/main ${schedule}`);
  await expect
    .poll(() => commandAt(cluster, ORIGINAL, `read -field=restorable_to ${AUTO}/status/main`), WAIT)
    .not.toBe("");

  await commandAt(
    cluster,
    RESTORED,
    `operator raft snapshot restore -data-dir=${cluster.nodes[RESTORED]?.dataDir} ${folder}`,
  );
  await cluster.startNode(RESTORED);
  await cluster.waitUntilServing(RESTORED);
  await expect.poll(roles, WAIT).toMatch(/\bcopy\b/);
  // The restored cluster lacks the key that signs the next marks.
  await commandAt(cluster, ORIGINAL, "operator rotate");
  expect([await hasRival(ORIGINAL), await hasRival(RESTORED)]).toEqual([false, false]);
  expect(await attempt(RESTORED, "operator raft hold release")).toMatchObject({
    code: 2,
    err: expect.stringMatching(/the original .* still serves/),
  });
}, 300_000);

it("is the successor after a forced release, and both sides serve with a critical condition until one stops", async () => {
  await commandAt(cluster, RESTORED, "operator raft hold release -force");
  await expect.poll(roles, WAIT).toMatch(/\bsuccessor\b/);
  await expect.poll(async () => [await hasRival(ORIGINAL), await hasRival(RESTORED)], WAIT).toEqual([true, true]);
  await cluster.kill(ORIGINAL, "SIGTERM");
  await expect.poll(() => hasRival(RESTORED), WAIT).toBe(false);
}, 300_000);
