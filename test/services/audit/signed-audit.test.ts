/** Signatures and heads of a cluster of three nodes, as `audit verify` checks them. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseHeads, type VerifyReport } from "@strongroom/audit/auditor";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { afterAll, expect, it } from "vitest";
import { commandAt, environmentAt, threeNodes } from "../three-nodes.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-signed-"));
const [device, headsFile] = [join(folder, "audit.log"), join(folder, "heads.json")];
let cluster: LocalCluster;
threeNodes(
  (created) => {
    cluster = created;
  },
  { workers: 2 },
);
afterAll(() => rmSync(folder, { recursive: true }));

const streamsOf = (index: number): string => join(cluster.nodes[index]?.dataDir ?? "", "audit");

async function verify(...args: readonly string[]): Promise<VerifyReport & { readonly code: number }> {
  const { code, out, err } = await run(["audit", "verify", "-format=json", `-heads=${headsFile}`, ...args]);
  expect(err).toBe("");
  return { ...(JSON.parse(out) as VerifyReport), code };
}

/** Waits until the log stands still for longer than two commits of heads, and exports the heads. */
async function settle(): Promise<void> {
  for (let before = -1; before !== (await cluster.appliedIndex(0)); await sleep(7000)) {
    before = await cluster.appliedIndex(0);
  }
  writeFileSync(headsFile, await commandAt(cluster, 0, "audit heads"));
}

it("verifies streams and a later device after a crash, a key rotation and a removal, and then stays idle", async () => {
  const { keys } = parseHeads(await commandAt(cluster, 1, "audit heads"));
  await commandAt(cluster, 0, `audit enable file file_path=${device}`);
  for (const index of [0, 1, 2]) await commandAt(cluster, index, "kv put secret/a v=1");
  await commandAt(cluster, 0, "operator rotate");
  await cluster.kill(1);
  await cluster.restart(1);
  await cluster.openNode(1);
  await cluster.waitUntilServing(1);
  await expect.poll(() => readFileSync(device, "utf8"), { timeout: 60_000 }).toContain('"reason":"recovered"');
  // The verifier requires a stream of a device's file only if it grew well after the file's first record.
  await sleep(1000);
  await commandAt(cluster, 1, "kv put secret/last v=1");
  await settle();
  expect(parseHeads(readFileSync(headsFile, "utf8")).keys).toEqual(keys);
  for (const index of [1, 2]) {
    expect(await verify(streamsOf(index))).toMatchObject({ code: 0, problems: [], signed: { unsigned: 0 } });
  }
  expect(await verify(device)).toMatchObject({ code: 0, problems: [], signed: { uncheckedNodes: [] } });
  await commandAt(cluster, 0, `operator raft remove-peer ${cluster.nodes[2]?.id}`);
  await cluster.kill(2);
  for (const path of [streamsOf(0), streamsOf(2), device]) {
    expect(await commandAt(cluster, 1, `audit verify -online ${path}`)).toMatch(/valid signatures.*no problems found/s);
  }
  const search = await run(["audit", "search", "-since=1h"], { environment: environmentAt(cluster, 0) });
  expect(search.err).toMatch(/node-2.*have left the cluster/);
  expect(search.code).not.toBe(0);
}, 180_000);

it("finds a cut tail and a missing stream, in a node's directory and in the device's file", async () => {
  // A running node keeps signing, so the device's file could get records that the copy of the stream lacks.
  await Promise.all([0, 1].map((index) => cluster.kill(index)));
  const copy = join(folder, "copy");
  cpSync(streamsOf(1), copy, { recursive: true });
  const newest = readdirSync(copy).find((name) => readFileSync(join(copy, name)).includes("secret/data/last")) ?? "";
  const stream = newest.split(".")[0] ?? "";
  const lines = readFileSync(join(copy, newest), "utf8").split("\n");
  writeFileSync(join(copy, newest), `${lines.slice(0, 2).join("\n")}\n`);
  expect((await run(["audit", "verify", copy])).code).toBe(0);
  expect(await verify(copy)).toMatchObject({ code: 1, problems: [{ kind: "truncated", stream, seq: 3 }] });
  rmSync(join(copy, newest));
  expect(await verify(copy)).toMatchObject({ code: 1, problems: [{ kind: "missing", stream, seq: 1 }] });

  const log = join(folder, "copy.log");
  const delivered = readFileSync(device, "utf8").split("\n");
  for (const [kept, kind] of [
    [2, "truncated"],
    [0, "missing"],
  ] as const) {
    const gone = new Set(lines.slice(kept, -1));
    writeFileSync(log, delivered.filter((line) => !gone.has(line)).join("\n"));
    expect(await verify(log)).toMatchObject({ code: 1, problems: [{ kind, stream, seq: kept + 1 }] });
  }
});
