/** Sets up a cluster step by step, for the demo and the tour. */
import { present } from "@strongroom/runtime";
import type { Steps } from "../output/steps.ts";
import type { LocalCluster } from "./local-cluster.ts";

const WORDS = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];

export async function setUp(cluster: LocalCluster, steps: Steps): Promise<void> {
  const [first, ...others] = cluster.nodes;
  const { threshold } = cluster;
  if (first === undefined) return;
  await steps.run(`Start ${first.id} with its own data and ports`, () => cluster.startNode(0));
  await steps.run(
    "Initialize the cluster",
    () => cluster.initialize(),
    () => `Initialize the cluster: ${cluster.unsealKeys.length} key shares, any ${threshold} unseal it`,
  );
  await steps.run(`Unseal ${first.id} with ${inWords(threshold)} shares`, () => cluster.openNode(0));
  await steps.run("Enable the KV engine, version 2, at secret/", () => cluster.mountKv());
  if (others.length > 0) {
    const names = listed(others.map(({ id }) => id));
    await steps.run(`Join ${names}, each with a single-use token`, () => cluster.joinOthers());
    await steps.run(`Unseal ${names}: ${inWords(threshold)} shares, each to another node`, () => openTogether(cluster));
    await steps.run(`Wait until all ${inWords(cluster.nodes.length)} nodes vote`, () =>
      cluster.waitForVoters(cluster.nodes.length),
    );
  }
  await cluster.writeClusterFile();
}

/** Unseals all members with one set of shares, each given to a different node. */
async function openTogether(cluster: LocalCluster): Promise<void> {
  const { nodes, threshold, unsealKeys } = cluster;
  for (let i = 0; i < threshold; i++) {
    // Uses other shares than for the first node, to show that any will do.
    const share = present(unsealKeys[unsealKeys.length - 1 - i], "there are at least as many shares as the threshold");
    await cluster.unseal(share, i % nodes.length);
  }
  for (const { index } of nodes) await cluster.openNode(index);
}

export function inWords(count: number): string {
  return WORDS[count] ?? String(count);
}

/** `a, b and c`. */
export function listed(names: readonly string[]): string {
  const last = names.at(-1) ?? "";
  return names.length < 2 ? last : `${names.slice(0, -1).join(", ")} and ${last}`;
}
