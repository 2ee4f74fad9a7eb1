/** Nodes that unseal and join by themselves, as those of a StatefulSet do. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { afterAll, beforeAll } from "vitest";
import { CALM_PACE, configure, createCluster } from "./local-cluster.ts";
import { portBlock } from "./port-block.ts";

/** Call at the top of a test file. `use` gets the cluster before any node has started. */
export function joiningNodes(nodes: number, use: (cluster: LocalCluster, directory: string) => void): void {
  const basePort = portBlock({ nodes });
  let directory = "";
  let cluster: LocalCluster | undefined;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
    const seal = [{ static: { current_key: "61".repeat(32), current_key_id: "one" } }];
    cluster = await createCluster({ directory, nodes, basePort: await basePort(), workers: 1, config: { seal } });
    const { caCertificateFile: leader_ca_cert_file } = cluster;
    const retry_join = cluster.nodes.map(({ apiAddress }) => ({ leader_api_addr: apiAddress, leader_ca_cert_file }));
    for (const { index } of cluster.nodes) configure(cluster, index, { retry_join, ...CALM_PACE });
    use(cluster, directory);
  }, 60_000);
  afterAll(async () => {
    await cluster?.close();
    rmSync(directory, { recursive: true, force: true });
  }, 60_000);
}

/** Kills the nodes and removes their data. */
export async function destroy(cluster: LocalCluster, indices: readonly number[]): Promise<void> {
  await Promise.all(indices.map((index) => cluster.kill(index)));
  for (const index of indices) rmSync(cluster.nodes[index]?.dataDir ?? "", { recursive: true, force: true });
}
