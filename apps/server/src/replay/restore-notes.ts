/** What a restore tells the operator about the writes that its state lacks. */
import { type BackupStore, type Mark, type Moment, parseBackupName, readArchive, wallTimeOf } from "@strongroom/backup";
import { formatDuration, StrongroomError } from "@strongroom/runtime";
import { OFFLINE_READER } from "./archive-reader.ts";
import type { RestorableState } from "./restore-point.ts";

/** The archived entries of a timeline that come after a restored state. */
export interface UnusedLog {
  readonly timeline: string;
  readonly entries: number;
  /** The time on the wall up to which the log goes on. */
  readonly untilMs: number;
}

const NEVER: AbortSignal = new AbortController().signal;

/** Returns undefined if the state of a moment has the whole log. */
export async function unusedAfterMoment(
  moment: Moment,
  { replay, open }: RestorableState,
): Promise<UnusedLog | undefined> {
  const index = replay?.header.metadata.index ?? (await OFFLINE_READER.peek(open())).position.index;
  return unusedAfter(moment.timeline, index);
}

/** Looks for the log after a scheduled backup that the operator has named. A store that cannot be listed has none. */
export async function unusedAfterFile(store: BackupStore, name: string): Promise<UnusedLog | undefined> {
  if (parseBackupName(name) === undefined) return undefined;
  try {
    const { timelines } = await readArchive(store, OFFLINE_READER, NEVER);
    const timeline = timelines.find(({ backups }) => backups.some((backup) => backup.name === name));
    return timeline && unusedAfter(timeline, (await OFFLINE_READER.peek(store.read(name, NEVER))).position.index);
  } catch (error) {
    if (error instanceof StrongroomError) return undefined;
    throw error;
  }
}

export function unusedText({ timeline, entries, untilMs }: UnusedLog): string {
  const count = entries === 1 ? "1 later entry" : `${entries} later entries`;
  return `The archived log has ${count}, up to ${isoTime(untilMs)}. This state leaves them unused. For all of it, name the folder, with ${timeline} as "timeline" and without "until".`;
}

/** Names the span after a restored state in which the old cluster may have written what no file shows. */
export function unaccountedText({ timeline }: Moment, nowMs: number): string {
  const { mark, lastSeenMs } = timeline;
  if (mark?.isClosing === true && wallTimeOf(mark.clock, mark.completeMs) >= lastSeenMs) {
    return `The cluster was stopped at ${isoTime(lastSeenMs)}, and its archive is complete up to then. There are later writes only if the cluster was started again.`;
  }
  const span = formatDuration(Math.max(1, Math.ceil((nowMs - lastSeenMs) / 1000)));
  return `The archive ends at ${isoTime(lastSeenMs)}. Nothing in it accounts for the ${span} since then: what the cluster wrote in that time is missing.`;
}

function unusedAfter(
  { id, mark }: { readonly id: string; readonly mark?: Mark | undefined },
  index: number,
): UnusedLog | undefined {
  if (mark === undefined || mark.position.index <= index) return undefined;
  return { timeline: id, entries: mark.position.index - index, untilMs: wallTimeOf(mark.clock, mark.completeMs) };
}

function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
