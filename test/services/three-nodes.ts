/** Unsealed, voting nodes for a whole test file. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, expect } from "vitest";
import { CALM_PACE, configure, createCluster } from "./local-cluster.ts";
import { portBlock } from "./port-block.ts";

type Use = (cluster: LocalCluster) => void | Promise<void>;

interface Options {
  readonly workers?: number;
  readonly ui?: boolean;
}

/** Call at the top of a test file. `use` gets the cluster once it is up, before any test. */
export function threeNodes(use: Use, options: Options = {}): void {
  runningNodes(3, use, options);
}

/** Like `threeNodes`. One node is enough where neither a follower nor a failover matters. */
export function runningNodes(nodes: number, use: Use, options: Options = {}): void {
  const basePort = portBlock({ nodes });
  let directory = "";
  let cluster: LocalCluster | undefined;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
    cluster = await createCluster({ workers: 1, ...options, directory, nodes, basePort: await basePort() });
    for (const { index } of cluster.nodes) configure(cluster, index, CALM_PACE);
    await cluster.up();
    await use(cluster);
  }, 180_000);
  afterAll(async () => {
    await cluster?.close();
    rmSync(directory, { recursive: true, force: true });
  }, 60_000);
}

/** The variables of commands that run with the root token against one node. */
export function environmentAt(cluster: LocalCluster, index: number): Record<string, string> {
  return {
    VAULT_ADDR: cluster.nodes[index]?.apiAddress ?? "",
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
}

/** The output of a command against one node, which must succeed. */
export async function commandAt(cluster: LocalCluster, index: number, line: string): Promise<string> {
  const { code, out, err } = await run(line.split(" "), { environment: environmentAt(cluster, index) });
  expect(code, err).toBe(0);
  return out.trim();
}
