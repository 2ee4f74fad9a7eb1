/** The state that a restore or a drill works on: that of a file, or of a moment of a folder's backups and archived log. */

import { accessSync, constants, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { REPLAY_WORK } from "@strongroom/cluster";
import { keepNewFilesPrivate, requireLinux } from "@strongroom/os";
import { orUndefined, parseTimeMs, TIME_FORMS } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import type { Archive, RestorableState, UnusedLog } from "@strongroom/server/backups";
import { LocalError } from "../../../errors.ts";
import type { Context } from "../../../input/context.ts";
import { ProgressBar } from "../../../output/progress-bar.ts";
import { InterruptibleWriter } from "./interruptible-writer.ts";
import { type Inspected, readSnapshot, type SnapshotSource } from "./snapshot-file.ts";
import { type BucketFlags, FILE_HELP, locate } from "./snapshot-source.ts";

export const MOMENT_FLAGS = {
  until: {
    kind: "string",
    value: "TIME",
    help: "Leave out the writes after this time, such as 2026-01-02T14:02:30Z, or 20m for so long ago.",
    default: "the newest moment",
  },
  timeline: {
    kind: "string",
    value: "ID",
    help: "Use this timeline of the folder, with its log, as `snapshot list` shows it. Its first eight characters are enough.",
    default: "the one that has replaced all others",
  },
} as const;

export type MomentFlags = Readonly<Record<keyof typeof MOMENT_FLAGS, string | undefined>>;

export const RESTORE_SOURCE_HELP: string = `A folder, also one in a bucket, stands for its newest moment: its newest backup, and the log that was archived after it. With -until it stands for an earlier one, and is refused if nothing proves the state of that time. A copy is used only if -timeline names it. ${FILE_HELP}`;

export interface RestoreSource extends SnapshotSource, RestorableState, AsyncDisposable {
  /** Set if the source is a folder. */
  readonly archive?: Archive;
  readonly unused?: UnusedLog | undefined;
  /** Names the span after the archive's end, if the source is a folder. */
  readonly unaccounted?: string;
}

const NEVER: AbortSignal = new AbortController().signal;

/**
 * Replays the log of a folder, with a progress bar. The result, like the copy of a pipe, lies in or beside `dataDirectory`, or in
 * the temporary directory. Throws a `StrongroomError` if the place cannot lead to the moment.
 */
export async function restoreSource(
  context: Context,
  place: string,
  flags: BucketFlags & MomentFlags,
  dataDirectory?: string,
): Promise<RestoreSource> {
  const untilMs = flags.until === undefined ? undefined : parseUntil(flags.until);
  const copyFolders = dataDirectory === undefined ? [] : [dataDirectory, dirname(dataDirectory)];
  const found = await locate(context, place, flags, { copyFolders });
  if ("timelines" in found) return replayed(context, found, { timeline: flags.timeline, untilMs, dataDirectory });
  if (untilMs !== undefined || flags.timeline !== undefined)
    throw new LocalError("A file has one moment only. For -until and -timeline, name the folder of the backups.");
  const { unusedAfterFile, unusedText } = await import("@strongroom/server/backups");
  const unused = found.within && (await unusedAfterFile(found.within.store, found.within.name));
  if (unused !== undefined) context.terminal.error(`${unusedText(unused)}\n`);
  return { ...found, unused, [Symbol.asyncDispose]: async () => {} };
}

async function replayed(
  { terminal }: Context,
  archive: Archive,
  asked: { timeline: string | undefined; untilMs: number | undefined; dataDirectory: string | undefined },
): Promise<RestoreSource> {
  const { timeline, untilMs, dataDirectory } = asked;
  const backups = await import("@strongroom/server/backups");
  const moment = await backups.resolveMoment(archive, { timeline, untilMs, nowMs: nodeClock.wallMs() }, NEVER);
  terminal.error(`The timeline is ${moment.timeline.id} (${moment.timeline.role}).\n`);
  for (const other of moment.passedOver) terminal.error(`Passed over ${other}\n`);
  terminal.error(`The newest backup${untilMs === undefined ? "" : " before that time"} is ${moment.backup}.\n`);
  await using cleanup = new AsyncDisposableStack();
  const bar = new ProgressBar(terminal, "Replaying the log", Math.max(1, moment.log?.segments ?? 0));
  const { writer, workDirectory } = replayRoom(dataDirectory);
  cleanup.use(writer);
  const opening = writer.run((signal) =>
    backups.openRestorePoint(moment, workDirectory, { signal, onSegment: () => bar.add() }),
  );
  const state = cleanup.use(await opening.finally(() => bar.end()));
  const { open, replay } = state;
  terminal.error(
    replay === undefined
      ? "No log was archived after it.\n"
      : `Replayed its log up to ${new Date(moment.atMs).toISOString()}.\n`,
  );
  const unused = await backups.unusedAfterMoment(moment, state);
  if (unused !== undefined) terminal.error(`${backups.unusedText(unused)}\n`);
  const unaccounted = backups.unaccountedText(moment, nodeClock.wallMs());
  const kept = cleanup.move();
  const name = archive.store.url(moment.backup);
  return { name, open, replay, archive, moment, unused, unaccounted, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Gives replays their directories, one after the other. Until `writer` is disposed of, an interrupt removes the last. */
export function replayRoom(dataDirectory?: string): { writer: InterruptibleWriter; workDirectory: () => string } {
  requireLinux("The replay of an archived log");
  keepNewFilesPrivate();
  let directory: string | undefined;
  const writer = new InterruptibleWriter(() => {
    // A compaction may still be creating files.
    if (directory !== undefined) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  const workDirectory = (): string => {
    directory = workDirectoryFor(dataDirectory);
    return directory;
  };
  return { writer, workDirectory };
}

/** Works like `readSnapshot`. A replay has checked its snapshot already. */
export async function readRestoreSource(source: RestoreSource): Promise<Inspected> {
  return source.replay ?? (await readSnapshot(source));
}

/** What the archive adds to `snapshotFacts`. A replayed state has the signature of its snapshot. */
export function replayFacts({
  replay,
  moment,
  unused,
}: RestoreSource): Readonly<Record<string, string | number | boolean>> {
  return {
    ...(moment && {
      timeline: moment.timeline.id,
      complete_time: new Date(moment.atMs).toISOString(),
      closed: moment.isClosed,
    }),
    ...(replay && {
      signed: replay.trailer.mac.length > 0,
      backup_time: new Date(replay.start.logTimeMs).toISOString(),
      replayed_entries: replay.header.metadata.index - replay.start.metadata.index,
      archive_end: moment?.isNewest === true,
    }),
    ...(unused && { unused_entries: unused.entries }),
  };
}

function parseUntil(text: string): number {
  const untilMs = parseTimeMs(text, nodeClock.wallMs());
  if (untilMs === undefined) throw new LocalError(`-until takes ${TIME_FORMS}.`);
  return untilMs;
}

/** A data directory has one name for it, so that the next run removes what a killed one has left. */
function workDirectoryFor(dataDirectory: string | undefined): string {
  if (dataDirectory !== undefined && isWritable(dataDirectory)) {
    const directory = join(dataDirectory, REPLAY_WORK);
    rmSync(directory, { recursive: true, force: true });
    return directory;
  }
  const parent = dataDirectory !== undefined && isWritable(dirname(dataDirectory)) ? dirname(dataDirectory) : tmpdir();
  return mkdtempSync(join(parent, ".strongroom-replay-"));
}

function isWritable(folder: string): boolean {
  const check = (): boolean => {
    accessSync(folder, constants.W_OK);
    return true;
  };
  return orUndefined(check) ?? false;
}
