/** The times to which a restore is possible, as far as the names of backups and segments tell. */
import type { StoredBackup } from "../store/backup-name.ts";
import type { BackupStore } from "../store/backup-store.ts";
import { type ListedSegment, listSegments, segmentFolder } from "./segment-name.ts";

/** Segments that follow each other without a gap. */
export type SegmentRun = Omit<ListedSegment, "name">;

/** A restore can stop at every moment from `fromMs` to `toMs`, in log time. */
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

/** Lists the segments of `owner`. `backups` are those of `store`. Returns the windows, the oldest first. */
export async function listWindows(
  store: BackupStore,
  { owner, backups }: { readonly owner: string; readonly backups: readonly StoredBackup[] },
  signal: AbortSignal,
): Promise<RestoreWindow[]> {
  const timesMs = backups.filter((backup) => backup.owner === owner).map(({ timeMs }) => timeMs);
  return restoreWindows(await listRuns(segmentFolder(store, owner), signal), timesMs);
}

/** A run is of use from its first backup on. `backupTimesMs` are those in the names of the same owner's backups. */
export function restoreWindows(runs: readonly SegmentRun[], backupTimesMs: readonly number[]): RestoreWindow[] {
  return runs.flatMap((run) => {
    const fromMs = firstBackupIn(run, backupTimesMs);
    return fromMs === undefined || fromMs > run.toMs ? [] : [{ fromMs, toMs: run.toMs }];
  });
}

/** The time of the oldest backup that did not begin before the run. */
export function firstBackupIn(run: SegmentRun, backupTimesMs: readonly number[]): number | undefined {
  return backupTimesMs.toSorted((a, b) => a - b).find((timeMs) => timeMs >= run.fromMs);
}
