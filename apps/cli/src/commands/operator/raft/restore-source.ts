/** The state that a restore or a drill works on: that of a file, or of a moment of a folder's backups and archived log. */

import { accessSync, constants, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { REPLAY_WORK, type Replay } from "@strongroom/cluster";
import { keepNewFilesPrivate, requireLinux } from "@strongroom/os";
import { orUndefined, parseTimeMs, TIME_FORMS } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { LocalError } from "../../../errors.ts";
import type { Context } from "../../../input/context.ts";
import { ProgressBar } from "../../../output/progress-bar.ts";
import { InterruptibleWriter } from "./interruptible-writer.ts";
import { type Inspected, readSnapshot, type SnapshotSource } from "./snapshot-file.ts";
import { type BucketFlags, FILE_HELP, locate } from "./snapshot-source.ts";

export const UNTIL_FLAG = {
  until: {
    kind: "string",
    value: "TIME",
    help: "Leave out the writes after this time, such as 2026-01-02T14:02:30Z, or 20m for so long ago.",
    default: "the newest moment",
  },
} as const;

export const RESTORE_SOURCE_HELP: string = `A folder, also one in a bucket, stands for its newest moment: its newest backup, and the log that was archived after it. With -until it stands for an earlier one. ${FILE_HELP}`;

export interface RestoreSource extends SnapshotSource, AsyncDisposable {
  /** Set if the archived log was replayed. */
  readonly replay?: Replay | undefined;
}

/**
 * Replays the log of a folder, with a progress bar. The result, like the copy of a pipe, lies in or beside `dataDirectory`, or in
 * the temporary directory. Throws a `StrongroomError` if the place cannot lead to the moment.
 */
export async function restoreSource(
  context: Context,
  place: string,
  flags: BucketFlags & { readonly until: string | undefined },
  dataDirectory?: string,
): Promise<RestoreSource> {
  const { terminal } = context;
  const untilMs = flags.until === undefined ? undefined : parseUntil(flags.until);
  const copyFolders = dataDirectory === undefined ? [] : [dataDirectory, dirname(dataDirectory)];
  const found = await locate(context, place, flags, { copyFolders });
  if (!("history" in found)) {
    if (untilMs === undefined) return { ...found, [Symbol.asyncDispose]: async () => {} };
    throw new LocalError("A file has one moment only. For -until, name the folder of the backups.");
  }
  const { findRestorePoint, openRestorePoint } = await import("@strongroom/server/backups");
  const point = await findRestorePoint(found.store, found.history, untilMs);
  terminal.error(`The newest backup${untilMs === undefined ? "" : " before that time"} is ${point.name}.\n`);
  await using cleanup = new AsyncDisposableStack();
  let directory: string | undefined;
  const workDirectory = (): string => {
    directory = workDirectoryFor(dataDirectory);
    return directory;
  };
  const removeWork = (): void => {
    // A compaction may still be creating files.
    if (directory !== undefined) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  };
  requireLinux("The replay of an archived log");
  keepNewFilesPrivate();
  const bar = new ProgressBar(terminal, "Replaying the log", Math.max(1, point.log?.segments ?? 0));
  const writer = cleanup.use(new InterruptibleWriter(removeWork));
  const opening = writer.run((signal) =>
    openRestorePoint(point, workDirectory, { signal, onSegment: () => bar.add() }),
  );
  const { open, replay } = cleanup.use(await opening.finally(() => bar.end()));
  terminal.error(
    replay === undefined
      ? "No log was archived after it.\n"
      : `Replayed its log up to ${new Date(replay.header.logTimeMs).toISOString()}.\n`,
  );
  const kept = cleanup.move();
  return { name: found.store.url(point.name), open, replay, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Works like `readSnapshot`. A replay has checked its snapshot already. */
export async function readRestoreSource(source: RestoreSource): Promise<Inspected> {
  return source.replay ?? (await readSnapshot(source));
}

/** What a replay adds to `snapshotFacts`. The replayed state has the signature of its snapshot. */
export function replayFacts(replay: Replay | undefined): Readonly<Record<string, string | number | boolean>> {
  if (replay === undefined) return {};
  const { header, start, trailer, reachedEnd } = replay;
  return {
    signed: trailer.mac.length > 0,
    backup_time: new Date(start.logTimeMs).toISOString(),
    replayed_entries: header.metadata.index - start.metadata.index,
    archive_end: reachedEnd,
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
