/** Replays the backup and the archived log that lead to a moment. */
import { rmSync } from "node:fs";
import { damagedBackupAdvice, type Moment, readSegments, segmentSignature, wallTimeOf } from "@strongroom/backup";
import {
  type Replay,
  type ReplayedSegment,
  replayArchive,
  replayedSnapshot,
  SnapshotDamagedError,
  type SnapshotHeader,
} from "@strongroom/cluster";
import type { Entry } from "@strongroom/raft";
import { LevelTable, type Table } from "@strongroom/storage";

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
  /** Set unless the operator has named a file. */
  readonly moment?: Moment | undefined;
}

const NEVER: AbortSignal = new AbortController().signal;

/** Fills the empty `table` with the state of `moment`. Throws like `replayArchive`, and the reason of the signal. */
export async function replayInto(
  table: Pick<Table, "getSync" | "write">,
  moment: Moment,
  options: ReplayOptions = {},
): Promise<Replay> {
  const { signal = NEVER, onSegment } = options;
  const { store, backup, log, logTimeMs, clock } = moment;
  async function* segments({ clusterId, metadata }: SnapshotHeader): AsyncGenerator<ReplayedSegment> {
    if (log === undefined) return;
    for await (const segment of readSegments(log.folder, { clusterId, index: metadata.index }, signal)) {
      const { before, after } = segment;
      const entries = segment.entries as readonly Entry[];
      yield { name: log.folder.url(segment.name), before, after, entries, signature: segmentSignature(segment) };
      signal.throwIfAborted();
      await onSegment?.(after.logTimeMs);
    }
  }
  try {
    return await replayArchive(table, {
      snapshot: store.read(backup, signal),
      segments,
      untilMs: logTimeMs,
      end: log,
      wallTimeOf: (timeMs) => wallTimeOf(clock, timeMs),
    });
  } catch (cause) {
    if (!(cause instanceof SnapshotDamagedError)) throw cause;
    throw new SnapshotDamagedError(`${cause.message} ${damagedBackupAdvice(store, backup)}`, { cause });
  }
}

/**
 * Returns the state of `moment`. If that needs a replay, its rows lie in the empty `workDirectory`, encrypted as in a backup,
 * until the result is disposed of. Throws like `replayInto`, and then leaves nothing behind.
 */
export async function openRestorePoint(
  moment: Moment,
  workDirectory: () => string,
  options: ReplayOptions = {},
): Promise<RestorableState & AsyncDisposable> {
  if (moment.log === undefined) {
    return { moment, open: () => moment.store.read(moment.backup, NEVER), [Symbol.asyncDispose]: async () => {} };
  }
  const directory = workDirectory();
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const table = cleanup.adopt(await LevelTable.open(directory), (opened) => opened.close());
  const replay = await replayInto(table, moment, options);
  const kept = cleanup.move();
  const open = () => replayedSnapshot(table, replay);
  return { moment, replay, open, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}
