/** Connects a worker with its node's audit archiver, which runs in worker 0. */
import { type ArchivingCluster, AuditArchiver, type AuditDisk } from "@strongroom/audit";
import type { Barrier } from "@strongroom/barrier";
import type { ClusterClient } from "@strongroom/cluster";
import { type Entropy, type Metrics, NO_BYTES, type RuntimeParts } from "@strongroom/runtime";
import type { NodeSettings } from "../settings/settings.ts";

interface AuditArchivingParts extends RuntimeParts {
  readonly settings: Pick<NodeSettings, "audit" | "name">;
  readonly cluster: Pick<ClusterClient, "call" | "serve">;
  readonly barrier: Barrier;
  readonly nodeId: number;
  /** The index of this worker. */
  readonly index: number;
  readonly entropy: Entropy;
  readonly metrics: Metrics;
}

const FLUSH_METHOD = "audit.flush";
const FLUSH_MS = 2_000;

/** Returns undefined in the other workers. */
export function startArchiver(
  parts: AuditArchivingParts,
  { disk, cluster }: { readonly disk: AuditDisk; readonly cluster: ArchivingCluster },
): AuditArchiver | undefined {
  if (parts.index !== 0) return undefined;
  const { settings, barrier: keys, nodeId } = parts;
  const member = { nodeId: String(nodeId), node: settings.name, retentionMs: settings.audit.retentionAgeMs };
  const archiver = new AuditArchiver({ ...parts, ...member, disk, cluster, keys });
  parts.cluster.serve(FLUSH_METHOD, async (_payload, caller) => {
    if (caller.nodeId === nodeId) await archiver.flush();
    return NO_BYTES;
  });
  archiver.look();
  return archiver;
}

/** Archives the node's records before a seal, after which no member copies from its folder. Never rejects. */
export async function flushArchive({
  cluster,
  nodeId,
}: Pick<AuditArchivingParts, "cluster" | "nodeId">): Promise<void> {
  await cluster.call(nodeId, FLUSH_METHOD, NO_BYTES, { timeoutMs: FLUSH_MS }).catch(() => {});
}
