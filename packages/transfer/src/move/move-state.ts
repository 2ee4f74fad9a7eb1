/** The state of a complete move at the destination, `sys/move`. */
import { type Api, RemoteError } from "@strongroom/client/commands";
import type { Ends } from "./copier.ts";
import { get } from "./kind.ts";

/** The snapshot of an import that has reached its end. */
export interface MoveProof {
  readonly snapshotIndex: number;
  /** When the source saved it, in milliseconds since 1970. */
  readonly snapshotMs: number;
  /** One line for each mount, which says what was proven, copied and left. */
  readonly mounts: readonly string[];
}

/**
 * Opens the move, or continues it. `root` calls the root namespace of the destination, and `caCertificate` is the source's
 * CA in PEM. Throws `RemoteError` if another move is open, or if this one was cut over.
 */
export async function openMove(
  root: Pick<Api, "call">,
  { source, target, clusterId }: Pick<Ends, "source" | "target" | "clusterId">,
  caCertificate = "",
): Promise<void> {
  await write(root, "sys/move", {
    source: `${clusterId}/${source.namespace}`,
    addresses: [source.address, ...(await nodesOf(source))],
    ca_cert: caCertificate,
    namespace: target.namespace,
  });
}

/** Allows the cut-over. It is the last write of an import, after the gaps were stored. */
export function recordProof(root: Pick<Api, "call">, { snapshotIndex, snapshotMs, mounts }: MoveProof): Promise<void> {
  const time = new Date(snapshotMs).toISOString();
  return write(root, "sys/move/proof", { snapshot_index: snapshotIndex, snapshot_time: time, mounts });
}

/** A standby takes over from a node that is sealed, so the cut-over must ask each. */
async function nodesOf(source: Ends["source"]): Promise<readonly string[]> {
  const status = await get(source, "sys/ha-status").catch((error: unknown) => {
    if (error instanceof RemoteError && error.status === 403) return undefined;
    throw error;
  });
  const nodes = (status?.["nodes"] ?? status?.["Nodes"] ?? []) as readonly { readonly api_address?: string }[];
  // A single node is the one that the command has reached, whatever address it announces.
  return nodes.length < 2 ? [] : nodes.flatMap(({ api_address: address }) => address || []);
}

async function write(root: Pick<Api, "call">, path: string, body: object): Promise<void> {
  await root.call({ method: "PUT", path, body: JSON.stringify(body) });
}
