/** A cluster with a secret, for tests of the trash. */
import { type MemoryCluster, openCluster } from "../memory-cluster.ts";
import { bodyOf, type CallOptions, type TestNode } from "../test-node.ts";

export const WEEK_SECONDS: number = 7 * 86_400;

export interface ShownEntry {
  readonly id: string;
  readonly path: string;
  readonly kind: string;
  readonly deleted_by: string;
  readonly restore_first: string;
}

/** A follower gets the requests. `secret/data/db` has two versions. */
export async function trashScene(): Promise<MemoryCluster> {
  const cluster = await openCluster({ role: "follower" });
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  await cluster.put("db", { password: "one" });
  await cluster.put("db", { password: "two" });
  return cluster;
}

export async function trashOf(
  cluster: MemoryCluster,
  query = "",
  options?: CallOptions,
): Promise<readonly ShownEntry[]> {
  return (await cluster.read<{ entries: readonly ShownEntry[] }>(`sys/trash?${query}`, options)).entries;
}

/** Lets time pass, and the leader finish all that follows from deletions and purges. */
export async function settle(cluster: MemoryCluster, seconds = 0): Promise<void> {
  await cluster.pass(seconds);
  for (let round = 0; round < 3; round++) {
    await cluster.runTasks(
      "lease-tasks",
      "mount-sweep",
      "lease-expiry",
      "token-sweep",
      "mount-sweep",
      "namespace-sweep",
    );
    await cluster.pass(10);
  }
}

/** Purges the trash of the root namespace, and lets a node that leads erase it. */
export async function emptyTrash(node: TestNode): Promise<void> {
  const { entries } = bodyOf(await node.call("read", "sys/trash")) as { entries: readonly ShownEntry[] };
  for (const { path, id } of entries) await node.call("update", `sys/trash/purge/${path}`, { body: { id } });
  for (const task of ["scheduler", "mount-sweep", "job-keeper", "scheduler"]) await node.core.background.run(task);
}
