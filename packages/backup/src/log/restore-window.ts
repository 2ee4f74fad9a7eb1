/** The runs of the archived log, as far as the names of its segments tell. */
import type { BackupStore } from "../store/backup-store.ts";
import { type ListedSegment, listSegments } from "./segment-name.ts";

/** Segments that follow each other without a gap. */
export type SegmentRun = Omit<ListedSegment, "name">;

/** A restore can stop at every moment from `fromMs` to `toMs`. */
export interface RestoreWindow {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Lists a folder of segments once. Returns its runs, the oldest first. */
export async function listRuns(folder: BackupStore, signal: AbortSignal): Promise<SegmentRun[]> {
  const runs: SegmentRun[] = [];
  for await (const { name: _, ...segment } of listSegments(folder, 0, signal)) {
    let run = segment;
    // A long segment of a later leader may close gaps between several runs.
    for (let last = runs.at(-1); last !== undefined && run.firstIndex <= last.lastIndex + 1; last = runs.at(-1)) {
      runs.pop();
      if (last.firstIndex < run.firstIndex) run = { ...run, firstIndex: last.firstIndex, fromMs: last.fromMs };
    }
    runs.push(run);
  }
  return runs;
}
