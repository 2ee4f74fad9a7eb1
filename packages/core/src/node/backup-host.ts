/** The parts of backups that need the snapshot format, this node's disk or other nodes. `apps/server` provides them. */
import type { FolderGuard } from "@strongroom/backup";
import type { KeyedRow, KeyRange } from "@strongroom/storage";

export interface VerifiedSnapshot {
  /** The id of the cluster that saved it, as a UUID. It differs from this cluster's after a restore. */
  readonly clusterId: string;
  readonly index: number;
  readonly logTimeMs: number;
}

/** The rows of a loaded snapshot are on the disk of one node. */
export interface SnapshotPlace {
  readonly id: string;
  readonly nodeId: number;
}

export interface BackupHost extends FolderGuard {
  /** Throws a `StrongroomError` unless the snapshot is whole and signed with this cluster's keyring. */
  verify(file: AsyncIterable<Uint8Array>): Promise<VerifiedSnapshot>;
  /** Works like `verify`, and keeps the still encrypted rows of mounts on this node. A failure leaves nothing behind. */
  load(id: string, file: AsyncIterable<Uint8Array>): Promise<SnapshotPlace & VerifiedSnapshot>;
  /** The first rows of a range, at most `count`. Only an empty result means its end. Works on any node. */
  rows(place: SnapshotPlace, range: KeyRange, count: number): Promise<readonly KeyedRow[]>;
  /** Removes the rows. Never rejects: a node that is away removes them with `sweep`. */
  unload(place: SnapshotPlace): Promise<void>;
  /** Removes this node's old rows of all snapshots but `keptId`. Never rejects. */
  sweep(keptId: string | undefined): Promise<void>;
}
