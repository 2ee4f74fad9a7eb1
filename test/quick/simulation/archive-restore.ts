/** Asks the product for a moment of a store, as a restore does. */
import {
  type ArchiveReader,
  type BackupStore,
  type Moment,
  readArchive,
  resolveMoment,
  type Signature,
} from "@strongroom/backup";
import { inspectSnapshot, peekSnapshot, type Replay, replayedSnapshot } from "@strongroom/cluster";
import { TestCluster } from "@strongroom/cluster/testing";
import { StrongroomError, toHex, toUuid } from "@strongroom/runtime";
import { replayInto } from "@strongroom/server/testing";
import { decodeTimeline } from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import type { State } from "./archive-history.ts";

export const NEVER: AbortSignal = new AbortController().signal;
export const BARRIER_ID: string = "ab".repeat(16);

const { keys } = new TestCluster();

/** A scene's seal record is only a text, so it has no barrier's id. */
export const READER: ArchiveReader = {
  async peek(backup) {
    const { header, timelineRow, leadMs } = await peekSnapshot(backup);
    const { metadata, chain, logTimeMs } = header;
    const [clusterId, barrierId] = [toUuid(header.clusterId), BARRIER_ID];
    const row = decodeTimeline(timelineRow, clusterId);
    const position = { index: metadata.index, chain, logTimeMs };
    return { position, leadMs, clusterId, barrierId, timeline: row && { ...row, barrierId } };
  },
};

export interface Request {
  readonly timeline?: string | undefined;
  /** Both are on the wall. */
  readonly untilMs?: number | undefined;
  readonly nowMs: number;
}

export interface Restored extends State {
  readonly kind: "restored";
  readonly moment: Moment;
  readonly replay: Replay;
  readonly open: () => AsyncIterable<Uint8Array>;
}

export interface Refused {
  readonly kind: "refused";
  readonly error: StrongroomError & { readonly reason?: string; readonly lastGoodMs?: number | undefined };
}

export function isSigned({ keyId, message, mac }: Signature): boolean {
  return keys.verify(keyId, message, mac) === "ok";
}

/** The digest is computed from the rows themselves. Throws only errors that are not meant for an operator. */
export async function restoreMoment(store: BackupStore, request: Request): Promise<Restored | Refused> {
  try {
    const moment = await resolveMoment(await readArchive(store, READER, NEVER), request, NEVER);
    const table = new MemoryTable();
    const replay = await replayInto(table, moment);
    const open = () => replayedSnapshot(table, replay);
    const { header } = await inspectSnapshot(open());
    return { kind: "restored", index: header.metadata.index, digest: toHex(header.digest), moment, replay, open };
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    return { kind: "refused", error };
  }
}
