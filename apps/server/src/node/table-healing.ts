/** Checks the table before the replica opens it, and replaces a damaged one by the state of a member. */
import {
  damageOf,
  type Generations,
  INITIAL_GENERATION,
  type NodeIdentity,
  NodeWalDisk,
  noteDamage,
  recoverWal,
  StateFetch,
  switchTable,
  TlsPeerTransport,
  type WalContents,
} from "@strongroom/cluster";
import { assert, type Random, type RuntimeParts } from "@strongroom/runtime";
import type { NodeSettings } from "../settings/settings.ts";

export interface HealingParts extends RuntimeParts {
  readonly settings: Pick<NodeSettings, "dataDirectory" | "clusterListen">;
  readonly identity: NodeIdentity;
  readonly generations: Generations;
  readonly walDirectory: string;
  readonly random: Random;
  /** The table is damaged, and the node is about to ask the members for the state. */
  readonly onFetching?: () => void;
}

export interface CheckedTable {
  readonly wal: WalContents;
  /** Describes the damage, if no member could replace the table. */
  readonly damage?: string;
  /** True if the cluster is known to have other members. */
  readonly hasPeers?: boolean;
}

/** Members that are running connect within a second. */
const PATIENCE_MS = 6_000;

/** Leaves a damaged table as it is if no member sends the state. Throws the disk's errors. */
export async function healTable(wal: WalContents, parts: HealingParts): Promise<CheckedTable> {
  const { settings, identity, generations, walDirectory, logger } = parts;
  const directory = settings.dataDirectory;
  const damage = damageOf(directory, wal);
  if (damage === undefined) return { wal };
  noteDamage(directory, damage);
  const clusterId = identity.membership?.clusterId;
  if (clusterId === undefined) return { wal, damage };
  logger.error("this node's table is damaged; fetching the state from a member", { damage });
  parts.onFetching?.();
  await generations.retainOnly(wal.installed?.generation ?? INITIAL_GENERATION);
  const transport = new TlsPeerTransport({ listen: settings.clusterListen }, parts);
  const fetch = new StateFetch({ ...parts, wal, clusterId, transport });
  try {
    await transport.start(identity);
    const received = await fetch.run(PATIENCE_MS);
    if (received === undefined) {
      logger.error("no member has sent the state; keeping the damaged table");
      return { wal, damage, hasPeers: fetch.hasHeardMembers || namesPeers(wal) };
    }
    const { metadata } = received.header;
    const walDisk = new NodeWalDisk(walDirectory);
    await switchTable({ metadata, generation: received.generation }, { directory, wal, walDisk, generations });
    noteDamage(directory, undefined);
    logger.warn("replaced the damaged table by a member's state; check this node's disk", { index: metadata.index });
  } finally {
    await transport.close();
  }
  const recovered = recoverWal(new NodeWalDisk(walDirectory));
  assert(recovered.status === "ok", "the log was sound a moment ago");
  return { wal: recovered };
}

/** Only a node that has joined has the cluster's id in its log. */
function namesPeers({ identity, entries }: WalContents): boolean {
  return identity.clusterId.length > 0 || entries.some(({ type }) => type !== "EntryNormal");
}
