/** A reconciliation lists the writes beyond the heads of its backup, so a test that counts tasks waits for the heads. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type AuditHeads, verifyStream } from "@strongroom/audit";
import type { LocalCluster } from "@strongroom/cli";

/** Resolves when the cluster's heads cover all records that its first node has written so far. */
export async function headsReported(cluster: LocalCluster, dataDir = cluster.nodes[0]?.dataDir ?? ""): Promise<void> {
  const written = verifyStream(join(dataDir, "audit")).streams;
  for (let attempt = 0; attempt < 120; attempt++) {
    const { json } = await cluster.request(0, { method: "GET", path: "sys/audit-heads" });
    const streams = (json?.data?.["streams"] ?? []) as AuditHeads["streams"];
    const seqs = new Map(streams.map(({ stream, head, end }) => [stream, (end ?? head)?.seq]));
    if (written.every(({ stream, lastSeq }) => (seqs.get(stream) ?? 0) >= lastSeq)) return;
    await delay(250);
  }
  throw new Error("the heads of the audit streams were not reported");
}
