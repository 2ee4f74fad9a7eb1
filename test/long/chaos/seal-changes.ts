/**
 * Changes the seal of a cluster again and again, between key shares and a key service, while its nodes are killed. After
 * each change, however it ended, exactly one of the two seals must unseal every node.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import type { Random } from "@strongroom/runtime";

export interface SealChangesResult {
  /** Changes that took effect although nodes were killed. */
  readonly changed: number;
  readonly violations: readonly string[];
}

const SEAL = { static: { current_key: "61".repeat(32), current_key_id: "one" } };
const DISABLED = { static: { ...SEAL.static, disabled: true } };
/** A change takes about this long. */
const KILL_WITHIN_MS = 400;
/** A node with a key service would have unsealed itself by then. */
const STAYS_SEALED_MS = 3_000;
const KEY = "secret/data/seal-changes";

export async function changeSeals(
  cluster: LocalCluster,
  { rounds, random }: { readonly rounds: number; readonly random: Random },
): Promise<SealChangesResult> {
  const violations: string[] = [];
  let changed = 0;
  let present = await sealOf(cluster);
  for (let round = 1; round <= rounds && violations.length === 0; round++) {
    const wanted = present === "shamir" ? "static" : "shamir";
    await restartAll(cluster, wanted === "static" ? SEAL : DISABLED);
    await unsealAll(cluster, present);
    await cluster.request(0, { method: "POST", path: KEY, body: JSON.stringify({ data: { round } }) });
    await approveAndKill(cluster, random);
    await restartAll(cluster, wanted === "static" ? SEAL : DISABLED);
    const next = await sealOf(cluster);
    if (next !== present && next !== wanted) violations.push(`round ${round}: the seal is ${next}`);
    violations.push(...(await check(cluster, next, round)));
    if (next !== present) changed++;
    present = next;
  }
  return { changed, violations };
}

/** Gives the custodians' keys to different nodes, and kills nodes before, during or after the last one takes effect. */
async function approveAndKill(cluster: LocalCluster, random: Random): Promise<void> {
  const keys = cluster.unsealKeys.slice(0, cluster.threshold);
  const give = (index: number) => {
    const body = JSON.stringify({ key: keys[index], migrate: true });
    return cluster.request(index, { method: "PUT", path: "sys/unseal", body }).catch(() => undefined);
  };
  for (const index of keys.keys()) if (index < keys.length - 1) await give(index);
  const last = give(keys.length - 1);
  const victims = cluster.nodes.filter(() => random.below(2) === 0);
  for (const { index } of victims) {
    await sleep(random.below(KILL_WITHIN_MS));
    await cluster.kill(index);
  }
  await last;
}

async function check(cluster: LocalCluster, seal: string, round: number): Promise<string[]> {
  const violations: string[] = [];
  if (seal === "shamir") {
    await sleep(STAYS_SEALED_MS);
    for (const { index, id } of cluster.nodes)
      if (!(await isSealed(cluster, index))) violations.push(`round ${round}: ${id} needs no shares`);
  }
  await unsealAll(cluster, seal);
  for (const { index, id } of cluster.nodes) {
    const { json } = await cluster.request(index, { method: "GET", path: KEY });
    const found = (json?.data?.["data"] as { readonly round?: number } | undefined)?.round;
    if (found !== round) violations.push(`round ${round}: ${id} has the data of round ${found}`);
  }
  return violations;
}

/** A node that does not get there by its seal alone fails the run by a timeout. */
async function unsealAll(cluster: LocalCluster, seal: string): Promise<void> {
  for (const { index } of cluster.nodes)
    await (seal === "shamir" ? cluster.openNode(index) : cluster.waitUntilServing(index));
}

async function restartAll(cluster: LocalCluster, seal: object): Promise<void> {
  for (const { index, configFile } of cluster.nodes) {
    await cluster.kill(index);
    const config = JSON.parse(readFileSync(configFile, "utf8")) as Record<string, unknown>;
    writeFileSync(configFile, JSON.stringify({ ...config, seal: [seal] }));
  }
  await Promise.all(cluster.nodes.map(({ index }) => cluster.restart(index)));
}

/** The newest seal that a node knows; the others may not have applied the change yet. */
async function sealOf(cluster: LocalCluster): Promise<string> {
  await cluster.leader();
  const indexes = await Promise.all(cluster.nodes.map(({ index }) => cluster.appliedIndex(index)));
  const { json } = await cluster.request(indexes.indexOf(Math.max(...indexes)), {
    method: "GET",
    path: "sys/seal-status",
  });
  return String(json?.["type"]);
}

async function isSealed(cluster: LocalCluster, index: number): Promise<boolean> {
  return (await cluster.request(index, { method: "GET", path: "sys/seal-status" })).json?.["sealed"] === true;
}
