/** Two members with an archived log in a folder: what `status` says on the follower, the cluster's own drill, and the command's. */
import { globSync, mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { afterAll, expect, it } from "vitest";
import { commandAt, runningNodes } from "../three-nodes.ts";

const WAIT = { timeout: 120_000, interval: 1000 };
const folder = mkdtempSync(join(tmpdir(), "strongroom-read-back-"));
let cluster: LocalCluster;

const command = async (line: string) => commandAt(cluster, 1 - (await cluster.leader()), line);
const status = () => command("status");
const drill = () => run(["operator", "raft", "snapshot", "drill", folder, ...cluster.unsealKeys]);

runningNodes(2, async (up) => {
  cluster = up;
  const schedule = `interval=1h log_window=24h storage_type=local path_prefix=${folder}`;
  await command(`write sys/storage/raft/snapshot-auto/config/main ${schedule}`);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it("drills its backups without shares, and a follower shows that", async () => {
  await expect.poll(status, WAIT).toMatch(/Restorable \(main\) +\S+Z to \S+Z/);
  await command("kv put secret/app password=first");
  await expect.poll(status, WAIT).toMatch(/Drilled \(main\) +\S+Z/);
  expect(await drill()).toMatchObject({ code: 0, out: expect.stringMatching(/Window: \S+Z to \S+Z/) });
}, 300_000);

it("reports an emptied segment, takes a backup, and fails the command's drill", async () => {
  const segment = globSync(`${folder}/log-*/*.seg`).sort().at(-1) ?? "";
  truncateSync(segment);
  await expect.poll(status, WAIT).toContain("cannot read a part of the archive back");
  await expect.poll(async () => (await status()).match(/Restorable \(main\)/g), WAIT).toHaveLength(2);
  expect(await drill()).toMatchObject({ code: 1, err: expect.stringContaining(segment) });
}, 300_000);
