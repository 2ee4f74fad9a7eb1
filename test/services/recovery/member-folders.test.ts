/** Three processes with a backup folder each, as `setup` and the chart make them. The tests share the cluster and run in order. */
import { globSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { CALM_PACE, configure, createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";
import { commandAt } from "../three-nodes.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const SNAPSHOT = "operator raft snapshot";
const ALL = [0, 1, 2];
const WAIT = { timeout: 90_000, interval: 250 };
const root = mkdtempSync(join(tmpdir(), "strongroom-folders-"));
const basePort = portBlock({ nodes: 3 });
/** The value that the secret had at each time. */
const moments = new Map<string, string>();
let cluster: LocalCluster;

const homeOf = (index: number) => `${cluster.nodes[index]?.configFile}.home`;
const folderOf = (index: number) => join(homeOf(index), "backups");
const filesOf = (index: number) => globSync(["*.snap", "*/*.seg"], { cwd: folderOf(index) }).sort();
const status = async () => JSON.parse(await commandAt(cluster, 0, `read -format=json ${AUTO}/status/main`)).data;

async function change(value: string, index: number): Promise<void> {
  await commandAt(cluster, index, `kv put secret/app password=${value}`);
  await sleep(50);
  moments.set(new Date().toISOString(), value);
  await sleep(50);
  await commandAt(cluster, index, "kv metadata delete secret/app");
}

async function changeLeader(): Promise<void> {
  const before = await cluster.leader();
  await commandAt(cluster, before, "operator step-down");
  await expect.poll(() => cluster.leader(), WAIT).not.toBe(before);
}

async function expectAllMomentsAt(index: number): Promise<void> {
  for (const [time, value] of moments) {
    const load = `${SNAPSHOT} load -auto-snapshot-name=main -until=${time} -field=snapshot_id`;
    const id = await commandAt(cluster, index, load);
    const read = await commandAt(cluster, index, `read -format=json -snapshot-id=${id} secret/data/app`);
    expect(JSON.parse(read).data.data, `node ${index} at ${time}`).toEqual({ password: value });
    await commandAt(cluster, index, `${SNAPSHOT} unload ${id}`);
  }
}

/** Waits until these members have the same files, and the last write is among them. */
async function expectWhole(indexes: readonly number[]): Promise<void> {
  const applied = await cluster.appliedIndex(await cluster.leader());
  const reaches = (name: string) => Number(/\/(\d{16})-/.exec(name)?.[1]) >= applied;
  await vi.waitFor(() => {
    const [first = [], ...others] = indexes.map(filesOf);
    for (const files of others) expect(files).toEqual(first);
    expect(first.some(reaches), `entry ${applied} in ${first.join(" ")}`).toBe(true);
  }, WAIT);
}

// Each server has a working directory of its own, so one path leads to three folders.
beforeAll(async () => {
  const launcher = join(root, "launcher.mjs");
  writeFileSync(
    launcher,
    `process.chdir(process.argv.at(-1).replace("-config=", "") + ".home");
    process.execve(process.execPath, [process.execPath, ${JSON.stringify(STRONGROOM)}, ...process.argv.slice(2)], process.env);`,
  );
  symlinkSync("/proc/self/cwd", join(root, "here"));
  const directory = join(root, "nodes");
  cluster = await createCluster({ workers: 1, directory, launcher, nodes: 3, basePort: await basePort() });
  for (const index of ALL) {
    configure(cluster, index, CALM_PACE);
    mkdirSync(homeOf(index));
  }
  await cluster.up();
  const schedule = `interval=1h log_window=24h storage_type=local path_prefix=${join(root, "here/backups")}`;
  await commandAt(cluster, 0, `write ${AUTO}/config/main ${schedule}`);
  await vi.waitFor(async () => expect((await status()).last_success_start).not.toBe(""), WAIT);
}, 180_000);

afterAll(async () => {
  await cluster?.close();
  rmSync(root, { recursive: true, force: true });
}, 60_000);

it("finds the reads at a member that has stopped, in the folders of the others", async () => {
  await commandAt(cluster, 2, "kv put secret/read password=1");
  await commandAt(cluster, 2, "kv get secret/read");
  await expect.poll(() => globSync("audit-*/*.mark", { cwd: folderOf(0) }).length, WAIT).toBeGreaterThan(2);
  await cluster.kill(2, "SIGTERM");
  const found = await commandAt(cluster, 0, "audit search -format=json -path=secret/read -operation=read");
  expect(JSON.parse(found)).toMatchObject({ complete: true, requests: [{ node: "node-2" }] });
  await cluster.restart(2);
  await cluster.openNode(2);
  await commandAt(cluster, 0, "kv metadata delete secret/read");
}, 300_000);

it("loads each moment at each node after changes of the leader, without another backup", async () => {
  for (const value of ["first", "second", "third"]) {
    await change(value, 0);
    if (value !== "third") await changeLeader();
  }
  await expectWhole(ALL);
  for (const index of ALL) await expectAllMomentsAt(index);
  expect(filesOf(0).filter((name) => name.endsWith(".snap"))).toHaveLength(1);
}, 300_000);

it("continues without a gap when a follower takes over while the folders are away", async () => {
  for (const index of ALL) {
    renameSync(folderOf(index), `${folderOf(index)}.away`);
    writeFileSync(folderOf(index), "");
  }
  await change("during-the-outage", 0);
  // More than the end of the log that Raft keeps, for longer than the leader keeps entries that were archived.
  const body = JSON.stringify({ data: { text: "x".repeat(400_000) } });
  for (let n = 0; n < 16; n++)
    expect((await cluster.request(0, { method: "PUT", path: `secret/data/large-${n}`, body })).status).toBe(200);
  await sleep(16_000);
  await changeLeader();
  for (const index of ALL) {
    rmSync(folderOf(index));
    renameSync(`${folderOf(index)}.away`, folderOf(index));
  }
  await expect.poll(status, WAIT).toMatchObject({ archive_behind_since: "", archive_gap_from: "" });
  await expectWhole(ALL);
  await expectAllMomentsAt(await cluster.leader());
}, 300_000);

it("fills the folder of a member that was down, which alone then restores the cluster", async () => {
  const leader = await cluster.leader();
  const [away, other] = [(leader + 1) % 3, (leader + 2) % 3];
  await cluster.kill(away);
  rmSync(folderOf(away), { recursive: true });
  await change("while-one-is-down", leader);
  await cluster.restart(away);
  await cluster.openNode(away);
  await expectWhole(ALL);
  for (const index of [leader, other, away]) await cluster.kill(index);
  const time = [...moments.keys()].at(-1);
  const drill = `${SNAPSHOT} drill -format=json -until=${time} ${folderOf(away)} ${cluster.unsealKeys.join(" ")}`;
  const { code, out, err } = await run(drill.split(" "));
  expect([code, JSON.parse(out || "{}").secrets], err).toEqual([0, 17]);
}, 300_000);
