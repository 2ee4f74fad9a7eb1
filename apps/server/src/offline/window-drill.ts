/** The part of a drill that covers the times before its moment: every backup, and all of the log. It needs no keys. */
import {
  type Archive,
  checkFile,
  gapsBetween,
  lineOf,
  type Moment,
  mergedSpans,
  type RestoreWindow,
  resolveMoment,
  restoreWindows,
  type StoredBackup,
  wholeRuns,
} from "@strongroom/backup";
import { inspectSnapshot, type Replay } from "@strongroom/cluster";
import { StrongroomError } from "@strongroom/runtime";
import { openRestorePoint } from "../replay/restore-point.ts";

export interface DrilledWindow {
  /** The times that the store should restore, up to the drill's moment. */
  readonly spans: readonly RestoreWindow[];
  /** The number of backups that were read. */
  readonly backups: number;
  readonly faults: readonly string[];
  /** The signatures, for the caller to verify once it has the keys. */
  readonly signed: readonly (Pick<Replay, "trailer"> & Partial<Pick<Replay, "signature">>)[];
}

interface WindowDrillOptions {
  /** Returns an empty directory for each replay. */
  readonly workDirectory: () => string;
  readonly signal: AbortSignal;
}

/** Throws if the store is away, and the reason of the signal. */
export async function drillWindow(
  archive: Archive,
  moment: Moment,
  { workDirectory, signal }: WindowDrillOptions,
): Promise<DrilledWindow> {
  const { store } = archive;
  const { id: timeline } = moment.timeline;
  const windows = (await restoreWindows(archive, timeline, signal))
    .map((window) => ({ ...window, toMs: Math.min(window.toMs, moment.atMs) }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs);
  const faults: string[] = [];
  const signed: DrilledWindow["signed"][number][] = [];
  for (const { backup: from, toMs: untilMs } of wholeRuns(windows)) {
    try {
      const end = await resolveMoment(archive, { timeline, from, untilMs, nowMs: untilMs }, signal);
      await using state = await openRestorePoint(end, workDirectory, { signal });
      if (state.replay !== undefined) signed.push(state.replay);
    } catch (error) {
      if (!(error instanceof StrongroomError) || signal.aborted) throw error;
      faults.push(error.message);
    }
  }
  let backups = 0;
  for (const { name } of backupsUpTo(archive, moment)) {
    // A living cluster removes its oldest backups meanwhile.
    const check = await checkFile({ store, name }, () => inspectSnapshot(store.read(name, signal)), signal);
    if (check.kind === "sound") signed.push(check.content);
    if (check.kind === "damaged") faults.push(check.reason);
    if (check.kind !== "missing") backups++;
  }
  // The time between two timelines is no gap: no cluster ran.
  for (const own of Map.groupBy(wholeRuns(windows), (window) => window.timeline).values()) {
    for (const { fromMs, toMs } of gapsBetween(mergedSpans(own))) {
      faults.push(`No log leads from ${new Date(fromMs).toISOString()} to ${new Date(toMs).toISOString()}.`);
    }
  }
  return { spans: mergedSpans(windows), backups, faults, signed };
}

/** The backups of the moment's line of timelines, from its own back. */
function backupsUpTo(archive: Archive, moment: Moment): StoredBackup[] {
  let sharedMs = Number.POSITIVE_INFINITY;
  const all = lineOf(archive, moment.timeline.id).flatMap(({ backups, parent }) => {
    const shared = backups.filter(({ name, timeMs }) => timeMs <= sharedMs || name === moment.backup);
    sharedMs = Math.min(sharedMs, parent?.logTimeMs ?? 0);
    return shared;
  });
  return all.slice(all.findIndex(({ name }) => name === moment.backup));
}
