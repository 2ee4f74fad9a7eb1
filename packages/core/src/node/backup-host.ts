/** The parts of backups that need the snapshot format, this node's disk or other nodes. `apps/server` provides them. */
import type { ArchiveReader, BackupStore, CommittedLog, FolderGuard, Moment, RestoreWindow } from "@strongroom/backup";
import type { KeyedRow, KeyRange, TableEntry } from "@strongroom/storage";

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

/** An earlier moment of the cluster, with the files that lead to it. */
export interface ArchivedMoment {
  readonly moment: Moment;
  readonly signal: AbortSignal;
}

/** This node's log, for the archive. */
interface KeptLog extends CommittedLog {
  /** Has the node keep the entries after `index`, in limited memory. Infinity keeps none. */
  keepAfter(index: number): Promise<void>;
}

/** The folders that each member may have on a disk of its own. */
interface MemberFolders {
  /** The folder of all members, as one store. */
  at(path: string): BackupStore;
  /** Lets the other members use these folders of this node, and copies what they lack. The background work calls it each second. */
  keep(paths: readonly string[]): void;
}

/** What the leader has read back of one schedule. */
export interface Restorable {
  /** Times on the wall. The oldest comes first. */
  readonly spans: readonly RestoreWindow[];
  /** The reason why the spans do not grow, if they do not. */
  readonly failure: string | undefined;
}

/** The read-back runs in one worker of the leader. */
interface ReadBackCalls {
  /** Makes this worker answer for its node. */
  serve(own: (schedule: string) => Restorable): void;
  /** Gives undefined if the node does not answer. */
  ask(nodeId: number, schedule: string): Promise<Restorable | undefined>;
}

export interface DrillSteps {
  /** Is awaited after each piece of work. */
  readonly rest: () => Promise<void>;
  /** Gets the state's rows in the order of their keys. */
  readonly onRows?: (rows: readonly TableEntry[]) => Promise<void>;
}

export interface BackupHost extends FolderGuard {
  /** Absent on a node without a control plane. */
  readonly folders?: MemberFolders;
  /** Absent like `folders`. */
  readonly readBacks?: ReadBackCalls;
  readonly log: KeptLog;
  /** Ignores the records and marks that this cluster's keyring has not signed. */
  readonly reader: ArchiveReader;
  /** Writes, lists, reads and removes a few small files. Throws a `StrongroomError` with the store's reason. */
  tryStore(store: BackupStore, signal: AbortSignal): Promise<void>;
  /** Throws a `StrongroomError` unless the snapshot is whole and signed with this cluster's keyring. */
  verify(file: AsyncIterable<Uint8Array>): Promise<VerifiedSnapshot>;
  /** Works like `verify`, and keeps the still encrypted rows of mounts on this node. A failure leaves nothing behind. */
  load(id: string, file: AsyncIterable<Uint8Array>): Promise<SnapshotPlace & VerifiedSnapshot>;
  /** Works like `load`, with the moment's backup and its archived log. */
  loadMoment(id: string, moment: ArchivedMoment): Promise<SnapshotPlace & VerifiedSnapshot>;
  /** Works like `loadMoment`, and keeps nothing. Only one may run at a time. */
  drill(moment: ArchivedMoment, steps: DrillSteps): Promise<void>;
  /** The first rows of a range, at most `count`. Only an empty result means its end. Works on any node. */
  rows(place: SnapshotPlace, range: KeyRange, count: number): Promise<readonly KeyedRow[]>;
  /** Removes the rows. Never rejects: a node that is away removes them with `sweep`. */
  unload(place: SnapshotPlace): Promise<void>;
  /** Removes this node's old rows of all snapshots but `keptId`. Never rejects. */
  sweep(keptId: string | undefined): Promise<void>;
}
