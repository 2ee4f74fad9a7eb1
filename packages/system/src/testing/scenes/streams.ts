/** KV and a client for tests of streams. */
import { type MemoryCluster, openCluster } from "../memory-cluster.ts";

/** Has KV at `secret/`. */
export async function streamScene(): Promise<MemoryCluster> {
  const cluster = await openCluster();
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  return cluster;
}

/** Returns a new token with the policy `client`. */
export async function clientToken(cluster: MemoryCluster, settings: object = {}): Promise<string> {
  return (await cluster.createToken({ policies: ["client"], ...settings })).token;
}
