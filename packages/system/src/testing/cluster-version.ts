import { CLUSTER_VERSION_KEY, runTransaction, SUPPORTED_VERSION } from "@strongroom/storage";
import type { TestNode } from "./test-node.ts";

/** Sets the version that all members support, as the leader does after an upgrade. */
export async function setClusterVersion(
  { store, cluster }: TestNode,
  clusterVersion: number = SUPPORTED_VERSION,
): Promise<void> {
  cluster.summary = { ...cluster.summary, clusterVersion };
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  await runTransaction(store, (tx) => tx.put(CLUSTER_VERSION_KEY, 0, Uint8Array.of(1, 0, 0, 0, clusterVersion)), wait);
}
