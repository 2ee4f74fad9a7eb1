/** Removes the archived records that no member keeps current any more, once they are as old as their node would have kept them. */
import { listMarks, type Mark, newestMark, objectsOf } from "./mark.ts";
import { type ArchiveFolders, parseObjectName } from "./objects.ts";

export interface Sweep {
  readonly folders: ArchiveFolders;
  readonly key: Uint8Array;
  readonly nowMs: number;
  /** The age for files whose mark is gone or damaged. */
  readonly retentionMs: number;
  /** True for a series that a present member writes. */
  readonly isKept: (series: string, marks: readonly Mark[]) => boolean;
  /** The time at which the member of a series was gone. Until that has expired too, its mark says what is missing. */
  readonly goneMs: (series: string) => number;
  readonly signal: AbortSignal;
}

/** Throws the store's error. Several members may sweep at once. */
export async function sweepArchive(sweep: Sweep): Promise<void> {
  const { folders, signal } = sweep;
  const listed = await listMarks(folders.marks, "", signal);
  const marks = new Map<string, Mark>();
  for (const [series, names] of listed) {
    const newest = await newestMark(folders.marks, names, sweep);
    if (newest !== undefined) marks.set(series, newest.mark);
  }
  const files = (await folders.records.list("", signal)).map(({ name }) => name);
  const records = Map.groupBy(files, (name) => parseObjectName(name)?.series ?? "");
  for (const series of new Set([...listed.keys(), ...records.keys()])) {
    if (series === "" || sweep.isKept(series, [...marks.values()])) continue;
    await sweepSeries(sweep, series, marks.get(series), {
      marks: listed.get(series) ?? [],
      records: records.get(series) ?? [],
    });
  }
}

async function sweepSeries(
  { folders, nowMs, retentionMs, goneMs, signal }: Sweep,
  series: string,
  mark: Mark | undefined,
  names: Readonly<Record<keyof ArchiveFolders, readonly string[]>>,
): Promise<void> {
  signal.throwIfAborted();
  const oldestMs = nowMs - (mark?.retentionMs ?? retentionMs);
  const isOld = (name: string): boolean => (parseObjectName(name)?.timeMs ?? nowMs) < oldestMs;
  const segments = mark?.segments ?? [];
  const expired = segments.filter(({ pieces }) => (pieces.at(-1)?.lastMs ?? 0) < oldestMs);
  const [named, spent] = [namesIn(segments), namesIn(expired)];
  const isOver = names.marks.length > 0 && names.marks.every(isOld);
  for (const name of names.records)
    if (isOver || (named.has(name) ? spent.has(name) : isOld(name))) await folders.records.remove(name, signal);
  if (!isOver || goneMs(series) >= oldestMs) return;
  for (const name of names.marks.toReversed()) await folders.marks.remove(name, signal);
}

function namesIn(segments: Mark["segments"]): ReadonlySet<string> {
  return new Set(objectsOf({ segments }).map(({ name }) => name));
}
