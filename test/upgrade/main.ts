/**
 * `npm run check:upgrade -- COMMIT`: starts three nodes of an earlier release from git's history, stores data, and
 * replaces one node after another with this checkout. Every node must serve all data after each step.
 */
import { mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { run } from "../install/command.ts";
import { storeData } from "./stored-data.ts";

const BASE_PORT = 24_800;
const VERSION_TIMEOUT_SECONDS = 120;

const commit = process.argv[2];
if (commit === undefined) throw new Error("usage: npm run check:upgrade -- COMMIT");
const current = resolve(import.meta.dirname, "../..");
const folder = await mkdtemp(join(tmpdir(), "strongroom-upgrade-"));
const released = join(folder, "released");
const launcher = join(folder, "strongroom.js");
const cluster = await LocalCluster.create({
  directory: join(folder, "cluster"),
  nodes: 3,
  basePort: BASE_PORT,
  launcher,
});

try {
  await install(commit);
  await launchFrom(released);
  await cluster.up();
  const data = await storeData(cluster);
  const verify = async (step: string): Promise<void> => {
    for (const { index } of cluster.nodes) await data.verify(index);
    process.stdout.write(`✓ ${step}\n`);
  };
  await replace(0, current);
  await verify("one node upgraded");
  await replace(0, released);
  await verify("that node rolled back");
  for (const { index, id } of cluster.nodes) {
    await replace(index, current);
    await verify(`${id} upgraded`);
  }
  await versionRaised();
  await verify(`cluster version ${SUPPORTED_VERSION}`);
  await data.consume(1);
  process.stdout.write("✓ old response unwrapped, old tokens revoked\n");
} finally {
  await cluster.close();
  await rm(folder, { recursive: true, force: true });
}

async function install(revision: string): Promise<void> {
  const archive = join(folder, "released.tar");
  await mkdir(released);
  await run("git", ["archive", `--output=${archive}`, revision], { cwd: current });
  await run("tar", ["-xf", archive], { cwd: released });
  await run("npm", ["ci", "--omit=dev", "--omit=optional"], { cwd: released });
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

async function versionRaised(): Promise<void> {
  for (let second = 0; second < VERSION_TIMEOUT_SECONDS; second++) {
    const { text } = await cluster.request(0, { method: "GET", path: "sys/metrics", query: { format: "prometheus" } });
    if (text.includes(`\nstrongroom_cluster_version ${SUPPORTED_VERSION}\n`)) return;
    await sleep(1000);
  }
  throw new Error(`the cluster's version did not rise to ${SUPPORTED_VERSION}`);
}
