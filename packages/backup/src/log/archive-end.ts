/** Finds where a leader continues its archive, or that the archive has entries which are not the leader's. */
import { equalBytes } from "@strongroom/runtime";
import type { BackupStore } from "../store/backup-store.ts";
import { compareMarks, type Mark } from "../timelines/mark.ts";
import { readNewestMark, readNewestSegment, type SeriesPlace } from "../timelines/series-end.ts";
import type { Branch, OwnedRecord } from "../timelines/timeline-record.ts";
import { idBytes } from "../timelines/timeline-record.ts";
import type { CommittedLog } from "./committed-log.ts";
import { isSamePosition, type LogPosition } from "./log-position.ts";
import { listSegments, segmentFolder } from "./segment-name.ts";
import { ArchiveBrokenError, readSegments } from "./segment-reader.ts";

export interface ArchiveEndParts {
  readonly store: BackupStore;
  readonly log: CommittedLog;
  /** Resolves once this node has confirmed that it leads, and has applied all that was committed before the call. */
  readonly confirm: () => Promise<void>;
}

export type ArchiveEnd =
  | {
      readonly kind: "own";
      /** The end of the newest segment after the given index that this node's log can continue. */
      readonly position: LogPosition | undefined;
      /** The newest mark of that segment and of the marks' folder. */
      readonly mark: Mark | undefined;
    }
  | { readonly kind: "foreign" };

const NO_BRANCH: Branch = { index: 0, logTimeMs: 0 };
const READ_BYTES = 4 * 1024 * 1024;

/**
 * Lists only the segments after `afterIndex` that this node's log can continue, so the listing is short however long the
 * archive is. Files that the keyring has not signed are ignored. Throws `BackupStoreError`, and the errors of `confirm`.
 */
export async function findArchiveEnd(
  { store, log, confirm }: ArchiveEndParts,
  { record, owner, afterIndex }: OwnedRecord & { readonly afterIndex: number },
  signal: AbortSignal,
): Promise<ArchiveEnd> {
  const place: SeriesPlace = { store, owner, verify: (signature) => log.verify(signature) };
  const { keptAfter } = await log.read(0, 0);
  const from = { clusterId: idBytes(record.clusterId), index: Math.max(afterIndex, keptAfter - 1) };
  const marked = await readNewestMark(place, signal);
  const segment = await readNewestSegment(place, from, signal);
  const mark = [marked, segment?.mark]
    .filter((each) => each !== undefined)
    .sort(compareMarks)
    .at(-1);
  const ends = [segment?.after, marked?.position].filter((end) => end !== undefined);
  const unseen = ends.filter(({ index }) => index > afterIndex);
  // A leader that was replaced lacks the entries of the next one, and must not take them for another history's.
  if (unseen.length > 0) await confirm();
  for (const end of unseen) if ((await judge(log, end)) === "foreign") return { kind: "foreign" };
  return { kind: "own", position: segment?.after, mark };
}

/** The last position of the archive that is provably in this node's log too. Throws `BackupStoreError`. */
export async function findBranch(
  { store, log }: Pick<ArchiveEndParts, "store" | "log">,
  { record, owner }: OwnedRecord,
  signal: AbortSignal,
): Promise<Branch> {
  const folder = segmentFolder(store, owner);
  let { keptAfter: firstShared } = await log.read(0, 0);
  // The node's log may reach further back than the archive.
  for await (const { firstIndex } of listSegments(folder, firstShared, signal)) {
    firstShared = Math.max(firstShared, firstIndex - 1);
    break;
  }
  const from = { clusterId: idBytes(record.clusterId), index: firstShared };
  let shared: LogPosition | undefined;
  try {
    for await (const { before, after, entries } of readSegments(folder, from, signal)) {
      const index = shared?.index ?? from.index;
      const [earlier, later] = [entries.slice(0, index - before.index), entries.slice(index - before.index)];
      const own = (await log.read(index, 2 * READ_BYTES)).entries;
      const differing = later.findIndex(
        ({ term, data }, at) => own[at]?.term !== term || !equalBytes(own[at].data, data),
      );
      shared = differing < 0 ? after : log.positionAfter(before, [...earlier, ...later.slice(0, differing)]);
      if (differing >= 0) break;
    }
  } catch (error) {
    if (!(error instanceof ArchiveBrokenError)) throw error;
  }
  if (shared === undefined || (await judge(log, shared)) !== "own") return NO_BRANCH;
  return { index: shared.index, logTimeMs: shared.logTimeMs };
}

/** Follows the node's entries from `position` to its applied state. `unknown`: the node no longer has them. */
async function judge(log: CommittedLog, position: LogPosition): Promise<"own" | "foreign" | "unknown"> {
  for (let reached = position; ; ) {
    const { keptAfter, applied, entries } = await log.read(reached.index, READ_BYTES);
    if (reached.index < keptAfter) return "unknown";
    reached = log.positionAfter(reached, entries);
    if (reached.index >= applied.index) return isSamePosition(reached, applied) ? "own" : "foreign";
  }
}
