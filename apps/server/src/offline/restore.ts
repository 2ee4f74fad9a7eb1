/**
 * `operator raft snapshot restore`: turns a snapshot file into the data directory of a new cluster's first node. The
 * node must not be running; it is started and unsealed afterwards like any other, and the other nodes join it.
 */
import { copyFileSync, existsSync, lchownSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { decodeClusterRecord, encodeClusterRecord } from "@strongroom/barrier";
import {
  beginRestore,
  beginSwap,
  completeSwap,
  drawNodeId,
  endRestore,
  Generations,
  hasUnfinishedSwap,
  inspectSnapshot,
  NodeIdentity,
  NodeWalDisk,
  REPLAY_WORK,
  type RestoreOptions,
  restoreSnapshot,
  type SnapshotHeader,
  SnapshotRefusedError,
  type SnapshotTrailer,
  SWAP_WORK,
} from "@strongroom/cluster";
import { toNodeId } from "@strongroom/raft";
import { present, toUuid } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import type { RestorableState } from "../replay/restore-point.ts";

export interface RestoreArguments extends RestorableState, Pick<RestoreOptions, "isRecovery"> {
  readonly dataDirectory: string;
  readonly acceptUnsigned: boolean;
  /** See `beginRestore`. */
  readonly replacesEmptyNode?: boolean;
}

export interface RestoredDirectory {
  readonly header: SnapshotHeader;
  readonly trailer: SnapshotTrailer;
  readonly clusterId: string;
  readonly nodeId: number;
  /** The folder with the node that was in the directory before. */
  readonly oldDirectory?: string;
}

const CLUSTER_ID_BYTES = 16;

/**
 * Changes nothing unless the whole file is valid. Throws the errors of `inspectSnapshot` and `beginRestore`, and disk
 * errors. After an error the directory is unchanged, or can be restored into again.
 */
export async function restoreDataDirectory({
  dataDirectory,
  open,
  replay,
  moment,
  acceptUnsigned,
  replacesEmptyNode = false,
  isRecovery,
}: RestoreArguments): Promise<RestoredDirectory> {
  // LevelDB creates files with mode 0644 unless the umask prevents it.
  process.umask(0o077);
  const directory = resolve(dataDirectory);
  const { trailer } = replay ?? (await inspectSnapshot(open()));
  if (!acceptUnsigned) requireSignature(trailer, "-accept-unsigned");
  const owner = ownerOf(directory);
  beginRestore(directory, { replacesEmptyNode });
  try {
    return await buildDataDirectory(directory, open(), { replay, moment, isRecovery });
  } finally {
    // The server's user could not open the files of root.
    if (process.getuid?.() === 0) giveTo(owner, directory);
  }
}

/** Like `restoreDataDirectory`, for a directory that has a stopped node. That node is kept in a folder there. */
export async function restoreInPlace(given: RestoreArguments): Promise<RestoredDirectory> {
  const directory = resolve(given.dataDirectory);
  const built = join(directory, SWAP_WORK, "node");
  const restored = await restoreDataDirectory({ ...given, dataDirectory: built });
  // The new cluster has the old one's HTTPS CA, so clients can trust the node while it is still sealed.
  for (const name of readdirSync(directory).filter((each) => /^https[.-].*(?:crt|key)$/.test(each)))
    copyFileSync(join(directory, name), join(built, name));
  if (process.getuid?.() === 0) giveTo(ownerOf(directory), built);
  await beginSwap(directory, built);
  return { ...restored, oldDirectory: present(finishInPlace(directory), "a swap has begun") };
}

/** Completes `restoreInPlace` after an interruption. Returns the folder with the old node; undefined if none is unfinished. */
export function finishInPlace(directory: string): string | undefined {
  if (!hasUnfinishedSwap(directory)) return undefined;
  const old = completeSwap(directory, nodeClock.wallMs());
  rmSync(join(directory, SWAP_WORK), { recursive: true, force: true });
  const { uid, gid } = ownerOf(directory);
  if (process.getuid?.() === 0) lchownSync(old, uid, gid);
  return old;
}

/** Returns the owner of a directory, or of the nearest one above it that exists. */
function ownerOf(directory: string): { readonly uid: number; readonly gid: number } {
  return existsSync(directory) ? statSync(directory) : ownerOf(dirname(directory));
}

function giveTo(owner: ReturnType<typeof ownerOf>, directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    // Its table is still open, and is removed next.
    if (entry.name === REPLAY_WORK) continue;
    const path = join(directory, entry.name);
    if (entry.isDirectory()) giveTo(owner, path);
    else lchownSync(path, owner.uid, owner.gid);
  }
  lchownSync(directory, owner.uid, owner.gid);
}

/** Throws `SnapshotRefusedError` for an unsigned snapshot. `option` names the setting that accepts one. */
export function requireSignature({ mac }: SnapshotTrailer, option: string): void {
  if (mac.length > 0) return;
  throw new SnapshotRefusedError(
    `No unsealed node signed this snapshot, so its origin cannot be verified. If you trust its source, restore it with ${option}.`,
  );
}

/** Completes the restore that `beginRestore` has begun. */
export async function buildDataDirectory(
  directory: string,
  snapshot: AsyncIterable<Uint8Array>,
  { approve, replay, moment, isRecovery }: Pick<RestoreOptions, "approve" | "replay" | "moment" | "isRecovery">,
): Promise<RestoredDirectory> {
  const clusterId = nodeEntropy.bytes(CLUSTER_ID_BYTES);
  const nodeId = toNodeId(drawNodeId(nodeEntropy));
  const { publicKeySpki } = NodeIdentity.open(directory);
  const restoredMs = Math.floor(nodeClock.wallMs());
  const restored = await restoreSnapshot(
    snapshot,
    {
      approve,
      replay,
      moment,
      isRecovery,
      restoredMs,
      nodeId,
      // The first unsealing records the node's addresses.
      node: { name: "", clusterAddress: "", apiAddress: "", grpcAddress: "", identityPublicKey: publicKeySpki },
      renewCluster: (record) => encodeClusterRecord({ ...decodeClusterRecord(record), clusterId }),
      clusterIdOf: (record) => toUuid(decodeClusterRecord(record).clusterId),
    },
    { generations: await Generations.open(directory), walDisk: new NodeWalDisk(join(directory, "wal")) },
  );
  endRestore(directory);
  return { ...restored, clusterId: toUuid(clusterId), nodeId };
}
