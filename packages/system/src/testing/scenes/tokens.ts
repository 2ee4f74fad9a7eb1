/** A secret and policies for tests of tokens. */
import { present } from "@strongroom/runtime";
import { type ClusterOptions, type MemoryCluster, openCluster } from "../memory-cluster.ts";

export async function tokenScene(options: ClusterOptions): Promise<MemoryCluster> {
  const cluster = await openCluster(options);
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  await cluster.put("a", { n: 1 });
  await cluster.policy("app", { "secret/*": "create read update delete list" });
  await cluster.policy("reader", { "secret/*": "read" });
  await cluster.policy("maker", { "auth/token/*": "create read update list", "sys/wrapping/*": "update" });
  await cluster.policy("operator", { "auth/token/*": "create read update list sudo" });
  return cluster;
}

/** True if the token can look itself up on the other node. */
export async function tokenWorks({ other }: MemoryCluster, token: string): Promise<boolean> {
  const code = await other.code("read", "auth/token/lookup-self", { token });
  if (code !== "ok" && code !== "permission_denied: permission denied") throw new Error(code);
  return code === "ok";
}

/** Removes the tokens that have ended, until nothing of them is left. */
export async function sweepTokens(cluster: MemoryCluster): Promise<void> {
  for (let round = 0; round < 4; round++) await cluster.runTasks("lease-expiry", "token-sweep", "token-tidy");
}

/** Returns the number of rows of each kind. */
export async function rowCensus({ store }: MemoryCluster): Promise<ReadonlyMap<number, number>> {
  const kinds = Map.groupBy(await store.rows(), ({ key }) => present(key[0], "a key has a kind"));
  return new Map([...kinds].map(([kind, rows]) => [kind, rows.length]));
}
