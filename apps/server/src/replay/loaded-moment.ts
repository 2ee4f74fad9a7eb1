/** Replays an earlier moment of the running cluster, for the recovery of secrets and for its drills. */
import type { SharedKeys } from "@strongroom/barrier";
import { type Replay, ReplayError, SnapshotDamagedError, SnapshotRefusedError } from "@strongroom/cluster";
import type { ArchivedMoment } from "@strongroom/core";
import { invalid } from "@strongroom/logical";
import type { Table } from "@strongroom/storage";
import { replayInto } from "./restore-point.ts";
import { findWrongSignature } from "./signatures.ts";

const UNUSABLE = [ReplayError, SnapshotDamagedError, SnapshotRefusedError];

/** Fills the empty `table`. Throws `LogicalError` unless the archive leads to the moment and the keyring has signed it. */
export async function replayMoment(
  table: Pick<Table, "getSync" | "write">,
  { moment, signal }: ArchivedMoment,
  keys: SharedKeys,
): Promise<Replay> {
  try {
    const replay = await replayInto(table, moment, { signal });
    const wrong = replay.trailer.mac.length === 0 ? "snapshot" : findWrongSignature(keys, replay, moment);
    if (wrong !== undefined)
      throw invalid(`the ${wrong}'s signature is wrong: it was changed, or is of another cluster`);
    return replay;
  } catch (error) {
    throw error instanceof Error && UNUSABLE.some((type) => error instanceof type) ? invalid(error.message) : error;
  }
}
