/** Three nodes take a backup on request and are stopped. Their records then account for all of the time since. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { verifyStream } from "@strongroom/audit";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { expect, it } from "vitest";
import { headsReported } from "../../long/chaos/audit-heads.ts";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";

const ALL = [0, 1, 2];
let cluster: LocalCluster;
let home: string;
joiningNodes(3, (created, directory) => {
  cluster = created;
  home = directory;
});

const raft = (line: string) =>
  run(["operator", "raft", ...line.split(" ")], { environment: environmentAt(cluster, 0) });
const take = (flags = "") => raft(`snapshot take${flags}`);
const newest = async (): Promise<string> => JSON.parse((await take(" -format=json main")).out).backups[0].url;

it("takes a backup on request, and says when that fails", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await Promise.all([1, 2].map((index) => cluster.startNode(index)));
  await cluster.waitUntilServing(0);
  // Unlike `waitUntilServing`, this leaves no record.
  const health = async (index: number) => (await cluster.request(index, { method: "GET", path: "sys/health" })).status;
  await expect.poll(() => Promise.all(ALL.map(health)), { timeout: 60_000 }).toEqual([200, 200, 200]);
  expect(await take()).toMatchObject({ code: 1, err: expect.stringContaining("No backups are scheduled") });
  const folder = join(home, "backups");
  const settings = `interval=24h retain=1 storage_type=local path_prefix=${folder}`;
  await commandAt(cluster, 0, `write sys/storage/raft/snapshot-auto/config/main ${settings}`);
  expect(await take()).toMatchObject({ code: 0 });
  rmSync(folder, { recursive: true });
  writeFileSync(folder, "");
  expect(await take()).toMatchObject({ code: 2, out: expect.stringContaining("The backup of main has failed") });
  const status = () => commandAt(cluster, 0, "status");
  expect(await status()).toContain("backup_failing");
  await expect.poll(status, { timeout: 20_000, interval: 1000 }).toContain("[critical] backup_unreadable");
  rmSync(folder);
  mkdirSync(folder);
  expect(await take()).toMatchObject({ code: 0, out: expect.stringMatching(/main is verified: .*\.snap/) });
  expect(new Set([await newest(), await newest()]).size).toBe(2);
  expect(await take(" other")).toMatchObject({ code: 2, err: expect.stringContaining("unknown backup schedule") });
});

it("leaves no task about records if it has those of all stopped nodes, also of idle ones", async () => {
  await headsReported(cluster);
  const backup = join(home, "backup.snap");
  await commandAt(cluster, 0, `operator raft snapshot save ${backup}`);
  // The first request of the second node comes after the backup, and the third gets none.
  await commandAt(cluster, 1, "policy delete old");
  const records = ALL.map((index) => join(home, `audit-${index}`));
  for (const index of ALL.toReversed()) {
    await cluster.kill(index, "SIGTERM");
    cpSync(join(cluster.nodes[index]?.dataDir ?? "", "audit"), records[index] ?? "", { recursive: true });
  }
  expect(verifyStream(records[2] ?? "").streams).toMatchObject([{ lastSeq: 3, end: "closed" }]);
  await destroy(cluster, ALL);
  configure(cluster, 0, { retry_join: [], restore: { file: backup } });
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);

  const partly = await raft(`hold reconcile ${records.slice(0, 2).join(" ")}`);
  expect(partly).toMatchObject({ code: 2, out: expect.stringContaining(`no records: ${cluster.nodes[2]?.id} (`) });
  const { code, out } = await raft(`hold reconcile ${records.join(" ")}`);
  expect([code, out.match(/^ {2}[a-z ]+: \S+ \(/gm)], out).toEqual([0, ["  withdrawn: sys/policies/acl/old ("]]);
});
