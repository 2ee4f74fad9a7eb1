/** The state of a complete move at the destination, `sys/move`. */
import { trimEnd } from "@strongroom/runtime";
import type { PacedApi } from "../paced-api.ts";
import type { ImportRun } from "./import-run.ts";
import { type Body, get, pick, put } from "./kind.ts";

interface OldCluster {
  /** The cluster addresses of its nodes in the snapshot, as `host:port`. */
  readonly nodes: readonly string[];
  readonly voters: readonly string[];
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
 * Returns an address for each voter. Throws `RemoteError` if another move is open, or if this one was cut over.
 */
export async function openMove(
  root: PacedApi,
  { source, target, clusterId, record }: Pick<ImportRun, "source" | "target" | "clusterId" | "record">,
  { nodes, voters, caCertificate = "" }: OldCluster,
): Promise<readonly string[]> {
  const [own, addresses] = [trimEnd(source.address, "/"), await addressesOf({ source, record }, nodes)];
  for (const [node, address] of addresses) record.rememberNode(node, address);
  await put(root, "sys/move", {
    ...endsOf({ source, target, clusterId }),
    addresses: [own, ...addresses.values()],
    ca_cert: caCertificate,
  });
  return addresses.size === 0 ? [own] : voters.flatMap((node) => addresses.get(`https://${node}`) ?? []);
}

/** For a plan. Throws like `openMove`, and changes nothing. */
export async function requireOpenable(
  root: PacedApi,
  run: Pick<ImportRun, "source" | "target" | "clusterId">,
): Promise<void> {
  await root.call({ method: "GET", path: "sys/move", query: endsOf(run) }, [404]);
}

function endsOf({
  source,
  target,
  clusterId,
}: Pick<ImportRun, "source" | "target" | "clusterId">): Record<string, string> {
  return { source: `${clusterId}/${source.namespace}`, namespace: target.namespace };
}

/** Returns the ID of the open move, if there is one. A token that may not read it fails at the first write. */
export async function idOfOpenMove(root: PacedApi): Promise<string | undefined> {
  const move = (await root.call({ method: "GET", path: "sys/move" }, [403, 404, 405])).json?.data;
  return move?.["state"] === "open" ? String(move["id"]) : undefined;
}

/** Holds up the cut-over once a later import has begun, which may die before its first write. */
export async function withdrawProof(root: PacedApi, snapshotIndex: number): Promise<void> {
  const move = (await get(root, "sys/move")) ?? {};
  if (move["state"] === "open" && snapshotIndex >= Number((move["proof"] as Body | null)?.["snapshot_index"]))
    await put(root, "sys/move", pick(move, ["source", "addresses", "ca_cert", "namespace"]));
}

/**
 * A standby takes over from a node that is sealed, so the cut-over must ask each. `sys/ha-status` lacks the nodes that are
 * down, the token may not read it, and all nodes may announce one load balancer. Such a node is asked at its cluster address,
 * where it listens only while it is unsealed. The key of the result is the cluster address.
 */
async function addressesOf(
  { source, record }: Pick<ImportRun, "source" | "record">,
  nodes: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const { json } = await source.call({ method: "GET", path: "sys/ha-status", inRoot: true }, [403, 404]);
  const listed = (json?.data?.["nodes"] ?? json?.data?.["Nodes"] ?? []) as readonly ListedNode[];
  // A single node is the one that the command has reached, whatever address it announces.
  if (nodes.length < 2 && listed.length < 2) return new Map();
  const sharing = Map.groupBy(listed, (node) => node.api_address);
  // A node that an interrupted cut-over has sealed is no longer listed, and shows its seal at its earlier address.
  const unlisted = (node: string): string => (listed.length > 0 ? record.addressOfNode(node) : undefined) ?? node;
  const addresses = new Map(nodes.map((node) => [`https://${node}`, unlisted(`https://${node}`)]));
  for (const { api_address: api = "", cluster_address: cluster = "" } of listed)
    addresses.set(cluster || api, sharing.get(api)?.length === 1 && api !== "" ? api : cluster || api);
  return new Map([...addresses].flatMap(([node, address]) => (address === "" ? [] : [[node, trimEnd(address, "/")]])));
}
