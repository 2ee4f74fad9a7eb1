/**
 * `npm run check:upgrade -- COMMIT`: starts three nodes of an earlier release from git's history, stores data, and
 * replaces one node after another with this checkout. Every node must serve all data after each step.
 */
import { deepEqual, match, ok } from "node:assert";
import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseHeads, verifyAudit } from "@strongroom/audit/auditor";
import { LocalCluster } from "@strongroom/cli";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { eventually } from "@strongroom/runtime/testing";
import { apiOf } from "./api.ts";
import { installRelease } from "./release.ts";
import { storeData } from "./stored-data.ts";
import { storeTenantData } from "./tenant-data.ts";

const BASE_PORT = 24_800;
const TENANTS_VERSION = 6;
const AUDIT_SEARCH_VERSION = 8;
const VERSION_TIMEOUT_SECONDS = 120;

const commit = process.argv[2];
if (commit === undefined) throw new Error("usage: npm run check:upgrade -- COMMIT");
const current = resolve(import.meta.dirname, "../..");
const released = await installRelease(commit);
const folder = await mkdtemp(join(tmpdir(), "strongroom-upgrade-"));
const launcher = join(folder, "strongroom.js");
const cluster = await LocalCluster.create({
  directory: join(folder, "cluster"),
  nodes: 3,
  basePort: BASE_PORT,
  launcher,
});

try {
  await launchFrom(released);
  await cluster.up();
  const api = apiOf(cluster);
  const hasTenants = (await clusterVersion()) >= TENANTS_VERSION;
  const stored = [await storeData(cluster, api), ...(hasTenants ? [await storeTenantData(api)] : [])];
  const verify = async (step: string): Promise<void> => {
    for (const { index } of cluster.nodes) for (const data of stored) await data.verify(index);
    process.stdout.write(`✓ ${step}\n`);
  };
  await replace(0, current);
  await verify("one node upgraded");
  const search = await cluster.request(0, { method: "GET", path: "sys/audit-search", query: { limit: "1" } });
  if ((await clusterVersion()) < AUDIT_SEARCH_VERSION) match(JSON.stringify(search.json), /"kind":"old_release"/);
  if (!hasTenants) {
    const refusal = await api.send(0, "sys/mounts/transit", { type: "transit" });
    match(JSON.stringify(refusal), /upgrade all members first/);
  }
  await replace(0, released);
  await verify("that node rolled back");
  for (const { index, id } of cluster.nodes) {
    await replace(index, current);
    await verify(`${id} upgraded`);
  }
  await versionRaised();
  await verify(`cluster version ${SUPPORTED_VERSION}`);
  for (const data of stored) await data.consume(1);
  process.stdout.write("✓ old response unwrapped, old tokens revoked\n");
  for (const { index } of cluster.nodes) await eventually(() => verifyAuditStreams(index), { timeoutMs: 30_000 });
  process.stdout.write("✓ audit streams of both releases verified\n");
} finally {
  await cluster.close();
  await rm(folder, { recursive: true, force: true });
}

/** Nodes that start from now on run the sources in `checkout`. */
async function launchFrom(checkout: string): Promise<void> {
  await rm(launcher, { force: true });
  await symlink(join(checkout, "apps/cli/bin/strongroom.js"), launcher);
}

async function replace(node: number, checkout: string): Promise<void> {
  await cluster.kill(node, "SIGTERM");
  await launchFrom(checkout);
  await cluster.restart(node);
  await cluster.openNode(node);
}

/** Fails until the node has signed its stream and committed a head. */
async function verifyAuditStreams(node: number): Promise<void> {
  const { json } = await cluster.request(node, { method: "GET", path: "sys/audit-heads" });
  const heads = parseHeads(JSON.stringify(json?.data));
  const { id = "", dataDir = "" } = cluster.nodes[node] ?? {};
  const { problems, signed } = verifyAudit([join(dataDir, "audit")], { heads, nodes: [id] });
  deepEqual(problems, []);
  ok((signed?.signatures ?? 0) > 0);
}

async function clusterVersion(): Promise<number> {
  const { text } = await cluster.request(0, {
    method: "GET",
    path: "sys/metrics",
    query: { format: "prometheus" },
    anyContent: true,
  });
  return Number(/^strongroom_cluster_version (\d+)$/m.exec(text)?.[1]);
}

async function versionRaised(): Promise<void> {
  for (let second = 0; second < VERSION_TIMEOUT_SECONDS; second++) {
    if ((await clusterVersion()) === SUPPORTED_VERSION) return;
    await sleep(1000);
  }
  throw new Error(`the cluster's version did not rise to ${SUPPORTED_VERSION}`);
}
