/** KV and a client for tests of streams. */
import { CHANGE_FEED } from "@strongroom/core/node";
import { type MemoryCluster, openCluster } from "../memory-cluster.ts";

/** Has KV at `secret/`, and the first cluster version with a change feed. */
export async function streamScene(): Promise<MemoryCluster> {
  const cluster = await openCluster({ clusterVersion: CHANGE_FEED });
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  return cluster;
}

/** Returns a new token with the policy `client`. */
export async function clientToken(cluster: MemoryCluster, settings: object = {}): Promise<string> {
  return (await cluster.createToken({ policies: ["client"], ...settings })).token;
}
