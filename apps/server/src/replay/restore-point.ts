/** Finds the backup and the archived log that lead to a moment, and replays them. */
import { rmSync } from "node:fs";
import {
  type BackupStore,
  listSegments,
  readSegments,
  type StoredBackup,
  segmentFolder,
  segmentMacInput,
} from "@strongroom/backup";
import {
  peekSnapshot,
  type Replay,
  type ReplayedSegment,
  replayArchive,
  replayedSnapshot,
  SnapshotDamagedError,
  type SnapshotHeader,
} from "@strongroom/cluster";
import type { Entry } from "@strongroom/raft";
import { StrongroomError, toUuid } from "@strongroom/runtime";
import { LevelTable, type Table } from "@strongroom/storage";

/** Backups of one cluster. */
interface Series {
  /** Empty if unknown. */
  readonly clusterId: string;
  readonly backups: readonly StoredBackup[];
}

export interface RestorePoint {
  readonly store: BackupStore;
  /** The file of the backup to begin with. */
  readonly name: string;
  /** False if its cluster has taken a later backup. */
  readonly isNewest: boolean;
  readonly untilMs: number | undefined;
  /** The log after that backup, with the number of segments up to `untilMs`. Undefined if the archive has none. */
  readonly log: { readonly folder: BackupStore; readonly segments: number } | undefined;
}

export interface ReplayOptions {
  readonly signal?: AbortSignal | undefined;
  /** Called for each segment that was read, with its last log time. The replay waits for it, and fails with it. */
  readonly onSegment?: ((logTimeMs: number) => Promise<void> | void) | undefined;
}

/** A state to restore or to drill. */
export interface RestorableState {
  /** Streams it as a snapshot, as often as needed. */
  readonly open: () => AsyncIterable<Uint8Array>;
  /** Set if it is the result of a replay. */
  readonly replay?: Replay | undefined;
}

/** No backup is old enough for the moment. */
export class NoBackupError extends StrongroomError {
  readonly code = "snapshot_refused";
}

const NEVER: AbortSignal = new AbortController().signal;

/**
 * Chooses the newest backup of `history` that is not later than `untilMs`. Throws `NoBackupError`, `BackupStoreError`
 * and the errors of `peekSnapshot`.
 */
export async function findRestorePoint(
  store: BackupStore,
  history: readonly Series[],
  untilMs: number | undefined,
): Promise<RestorePoint> {
  const limitMs = untilMs ?? Number.POSITIVE_INFINITY;
  const backups = history.flatMap((series) => series.backups).sort((a, b) => b.timeMs - a.timeMs);
  // A name has the start of the backup's run, and its state is a little later.
  for (const { name, owner, timeMs } of backups.filter((backup) => backup.timeMs <= limitMs)) {
    const { header } = await peekSnapshot(store.read(name, NEVER)).catch(namingBackup(store, name));
    if (header.logTimeMs > limitMs) continue;
    const ofCluster = history
      .filter(({ clusterId }) => clusterId === toUuid(header.clusterId))
      .flatMap((series) => series.backups);
    // Several schedules of a cluster may share a folder, and each may have a log.
    const owners = new Set([owner, ...ofCluster.map((backup) => backup.owner)]);
    const folders = [...owners].map((each) => segmentFolder(store, each));
    const log = await longestLog(folders, { index: header.metadata.index, limitMs });
    return { store, name, untilMs, log, isNewest: ofCluster.every((backup) => backup.timeMs <= timeMs) };
  }
  const oldest = backups.at(-1);
  if (oldest === undefined) throw new NoBackupError(`The schedule has no backup in ${store.url("")}.`);
  const { header } = await peekSnapshot(store.read(oldest.name, NEVER)).catch(namingBackup(store, oldest.name));
  const earliest = new Date(Math.max(oldest.timeMs, header.logTimeMs)).toISOString();
  throw new NoBackupError(`${store.url("")} has no backup from before that time. Its earliest moment is ${earliest}.`);
}

/** Fills the empty `table` with the state at `point`. Throws like `replayArchive`, and the reason of the signal. */
export async function replayInto(
  table: Pick<Table, "getSync" | "write">,
  point: RestorePoint,
  options: ReplayOptions = {},
): Promise<Replay> {
  const { signal = NEVER, onSegment } = options;
  const { store, name, log, untilMs } = point;
  async function* segments({ clusterId, metadata }: SnapshotHeader): AsyncGenerator<ReplayedSegment> {
    if (log === undefined) return;
    for await (const segment of readSegments(log.folder, { clusterId, index: metadata.index }, signal)) {
      const { keyId, mac, before, after } = segment;
      const signature = { keyId, mac, message: segmentMacInput(segment) };
      const entries = segment.entries as readonly Entry[];
      yield { name: log.folder.url(segment.name), before, after, entries, signature };
      signal.throwIfAborted();
      await onSegment?.(after.logTimeMs);
    }
  }
  const input = { snapshot: store.read(name, signal), segments, untilMs };
  const replay = await replayArchive(table, input).catch(namingBackup(store, name));
  // A later backup has writes that this log lacks.
  return { ...replay, reachedEnd: replay.reachedEnd && point.isNewest };
}

/**
 * Returns the state at `point`. If that needs a replay, its rows lie in the empty `workDirectory`, encrypted as in a backup,
 * until the result is disposed of. Throws like `replayInto`, and then leaves nothing behind.
 */
export async function openRestorePoint(
  point: RestorePoint,
  workDirectory: () => string,
  options: ReplayOptions = {},
): Promise<RestorableState & AsyncDisposable> {
  if (point.log === undefined) {
    return { open: () => point.store.read(point.name, NEVER), [Symbol.asyncDispose]: async () => {} };
  }
  const directory = workDirectory();
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const table = cleanup.adopt(await LevelTable.open(directory), (opened) => opened.close());
  const replay = await replayInto(table, point, options);
  const kept = cleanup.move();
  return { replay, open: () => replayedSnapshot(table, replay), [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Returns an error handler that adds the file and the remedy to a `SnapshotDamagedError`, since the operator has named only a folder. */
function namingBackup(store: BackupStore, name: string): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof SnapshotDamagedError)) throw cause;
    const remedy = `If that does not help, move ${store.url(name)} out of its folder to use the other backups.`;
    throw new SnapshotDamagedError(`${cause.message} ${remedy}`, { cause });
  };
}

async function longestLog(
  folders: readonly BackupStore[],
  { index, limitMs }: { readonly index: number; readonly limitMs: number },
): Promise<RestorePoint["log"]> {
  let longest: RestorePoint["log"];
  let longestIndex = index;
  for (const folder of folders) {
    let [segments, lastIndex] = [0, index];
    for await (const listed of listSegments(folder, index, NEVER)) {
      ({ lastIndex } = listed);
      if (listed.fromMs <= limitMs) segments++;
    }
    if (lastIndex > longestIndex) [longest, longestIndex] = [{ folder, segments }, lastIndex];
  }
  return longest;
}
