/**
 * The names of segments: `log-OWNER/LAST-FIRST-FROM-TO.seg`. The last index comes first, so a store lists the segments
 * after an index in the order of the log, and without those before it.
 */
import { compactTime, parseCompactTime } from "../store/backup-name.ts";
import { type BackupStore, BackupStoreError } from "../store/backup-store.ts";
import { indexDigits } from "./log-position.ts";
import type { SegmentHeader } from "./segment.ts";

/** What a listing says about a segment. */
export interface ListedSegment {
  readonly name: string;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The log time before the first entry. */
  readonly fromMs: number;
  /** The log time after the last entry. */
  readonly toMs: number;
}

const NAME = /^(\d{16})-(\d{16})-([\dT.]{19}Z)-([\dT.]{19}Z)\.seg$/;

/** The folder with the segments that continue the backups of `owner` in `backups`. */
export function segmentFolder(backups: BackupStore, owner: string): BackupStore {
  return backups.folder(`log-${owner}`);
}

export function segmentFileName({ before, after }: Pick<SegmentHeader, "before" | "after">): string {
  const times = `${compactTime(before.logTimeMs)}-${compactTime(after.logTimeMs)}`;
  return `${indexDigits(after.index)}-${indexDigits(before.index + 1)}-${times}.seg`;
}

/** Returns undefined for a name that no segment has. */
export function parseSegmentName(name: string): ListedSegment | undefined {
  const [, last, first, from = "", to = ""] = NAME.exec(name) ?? [];
  const [fromMs, toMs] = [parseCompactTime(from), parseCompactTime(to)];
  if (fromMs === undefined || toMs === undefined || Number(first) > Number(last)) return undefined;
  return { name, firstIndex: Number(first), lastIndex: Number(last), fromMs, toMs };
}

/** Lists the segments that have an entry after `index`, by their last index, in bounded memory. Throws `BackupStoreError`. */
export async function* listSegments(
  folder: BackupStore,
  index: number,
  signal: AbortSignal,
): AsyncGenerator<ListedSegment> {
  let previous = indexDigits(index + 1);
  for await (const name of folder.namesAfter(previous, signal)) {
    if (name <= previous) throw new BackupStoreError(`${folder.url("")} does not list its files in order`);
    previous = name;
    const segment = parseSegmentName(name);
    if (segment !== undefined) yield segment;
  }
}
