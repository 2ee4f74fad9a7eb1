/** The times that `resolveMoment` accepts for a timeline, as far as names, the headers of backups and marks tell. */
import { StrongroomError } from "@strongroom/runtime";
import { listRuns, type RestoreWindow, type SegmentRun } from "../log/restore-window.ts";
import { segmentFolder } from "../log/segment-name.ts";
import { type Archive, lineOf, type Timeline } from "./archive.ts";
import { type ClockHistory, wallSpansOf } from "./clock-history.ts";
import { clockOf, headerOfBackup, NAME_SLACK_MS } from "./moment.ts";

/** Its times are on the wall. */
export interface TimelineWindow extends RestoreWindow {
  /** The timeline of the files: the one that was asked for, or an ancestor. */
  readonly timeline: string;
  readonly owner: string;
  /** The name of the backup with which it begins. */
  readonly backup: string;
}

/** Returns the windows of a timeline and of its ancestors up to their branches, the oldest first. Throws `BackupStoreError`. */
export async function restoreWindows(archive: Archive, id: string, signal: AbortSignal): Promise<TimelineWindow[]> {
  const windows: TimelineWindow[] = [];
  let sharedMs = Number.POSITIVE_INFINITY;
  const laterClocks: ClockHistory[] = [];
  for (const timeline of lineOf(archive, id)) {
    const clock = clockOf(timeline);
    const own: TimelineWindow[] = [];
    for (const { owner, mark } of timeline.series) {
      for (const run of await listRuns(segmentFolder(archive.store, owner), signal)) {
        const endMs = Math.min(sharedMs, mark?.position.index === run.lastIndex ? mark.completeMs : run.toMs);
        const first = await firstBackupOf(archive, { timeline, run }, signal);
        if (first === undefined || first.logTimeMs > endMs) continue;
        const shown = wallSpansOf(clock, { fromMs: first.logTimeMs, toMs: endMs });
        const spans = laterClocks.reduce(withoutRepeated, shown);
        own.push(...spans.map((span) => ({ ...span, timeline: timeline.id, owner, backup: first.name })));
      }
    }
    windows.unshift(...own.sort((a, b) => a.fromMs - b.fromMs));
    sharedMs = Math.min(sharedMs, timeline.parent?.logTimeMs ?? 0);
    laterClocks.push(clock);
  }
  return windows;
}

/** Takes out of an ancestor's spans the times that a descendant's clocks have shown again. */
function withoutRepeated(spans: RestoreWindow[], clock: ClockHistory): RestoreWindow[] {
  let left = spans;
  for (const { from, to } of clock.spans.filter(({ kind }) => kind === "shown")) {
    left = left
      .flatMap(({ fromMs, toMs }) => [
        { fromMs, toMs: Math.min(toMs, from.wallMs - 1) },
        { fromMs: Math.max(fromMs, to.wallMs + 1), toMs },
      ])
      .filter(({ fromMs, toMs }) => fromMs <= toMs);
  }
  return left;
}

/** The oldest readable backup that the run continues. */
async function firstBackupOf(
  archive: Archive,
  { timeline, run }: { readonly timeline: Timeline; readonly run: SegmentRun },
  signal: AbortSignal,
): Promise<{ readonly name: string; readonly logTimeMs: number } | undefined> {
  for (const { name, timeMs } of timeline.backups.toReversed()) {
    if (timeMs < run.fromMs - NAME_SLACK_MS) continue;
    const header = await headerOfBackup(archive, { timeline, name }, signal).catch((error: unknown) => {
      if (!(error instanceof StrongroomError) || signal.aborted) throw error;
    });
    const position = header?.position;
    if (position === undefined || position.index < run.firstIndex - 1) continue;
    return position.index <= run.lastIndex ? { name, logTimeMs: position.logTimeMs } : undefined;
  }
  return undefined;
}
