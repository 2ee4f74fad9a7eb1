/** The state of a complete move at the destination, `sys/move`. */
import type { Api } from "@strongroom/client/commands";
import { trimEnd } from "@strongroom/runtime";
import type { ImportRun } from "./import-run.ts";

/** The snapshot of an import that has reached its end. */
export interface MoveProof {
  readonly snapshotIndex: number;
  /** When the source saved it, in milliseconds since 1970. */
  readonly snapshotMs: number;
  /** One line for each mount, which says what was proven, copied and left. */
  readonly mounts: readonly string[];
  /** The time at which the source will next rotate each static role, by its path in the namespace of the move. */
  readonly rotations: ReadonlyMap<string, number>;
}

interface OldCluster {
  /** The cluster addresses of its nodes in the snapshot, as `host:port`. */
  readonly nodes: readonly string[];
  /** Its CA in PEM. */
  readonly caCertificate?: string | undefined;
}

/** A node in the response of `sys/ha-status`. */
interface ListedNode {
  readonly api_address?: string;
  readonly cluster_address?: string;
}

/**
 * Opens the move, or continues it. `root` calls the root namespace of the destination.
 * Throws `RemoteError` if another move is open, or if this one was cut over.
 */
export async function openMove(
  root: Pick<Api, "call">,
  { source, target, clusterId }: Pick<ImportRun, "source" | "target" | "clusterId">,
  { nodes, caCertificate = "" }: OldCluster,
): Promise<void> {
  await write(root, "sys/move", {
    source: `${clusterId}/${source.namespace}`,
    addresses: [source.address, ...(await addressesOf(source, nodes))].map((address) => trimEnd(address, "/")),
    ca_cert: caCertificate,
    namespace: target.namespace,
  });
}

/** Allows the cut-over. It is the last write of an import, after the gaps were stored. */
export function recordProof(root: Pick<Api, "call">, proof: MoveProof): Promise<void> {
  const timeOf = (ms: number): string => new Date(ms).toISOString();
  return write(root, "sys/move/proof", {
    snapshot_index: proof.snapshotIndex,
    snapshot_time: timeOf(proof.snapshotMs),
    mounts: proof.mounts,
    rotations: Object.fromEntries([...proof.rotations].map(([path, dueMs]) => [path, timeOf(dueMs)])),
  });
}

/**
 * A standby takes over from a node that is sealed, so the cut-over must ask each. `sys/ha-status` lacks the nodes that are
 * down, the token may not read it, and all nodes may announce one load balancer. Such a node is asked at its cluster address,
 * where it listens only while it is unsealed.
 */
async function addressesOf(source: ImportRun["source"], nodes: readonly string[]): Promise<readonly string[]> {
  const { json } = await source.call({ method: "GET", path: "sys/ha-status", inRoot: true }, [403, 404]);
  const listed = (json?.data?.["nodes"] ?? json?.data?.["Nodes"] ?? []) as readonly ListedNode[];
  // A single node is the one that the command has reached, whatever address it announces.
  if (nodes.length < 2 && listed.length < 2) return [];
  const sharing = Map.groupBy(listed, (node) => node.api_address);
  const addresses = new Map(nodes.map((node) => [`https://${node}`, `https://${node}`]));
  for (const { api_address: api = "", cluster_address: cluster = "" } of listed)
    addresses.set(cluster || api, sharing.get(api)?.length === 1 && api !== "" ? api : cluster || api);
  return [...addresses.values()].filter((address) => address !== "");
}

async function write(root: Pick<Api, "call">, path: string, body: object): Promise<void> {
  await root.call({ method: "PUT", path, body: JSON.stringify(body) });
}
