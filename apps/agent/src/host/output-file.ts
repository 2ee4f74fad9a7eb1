/** Writes the files that hold secrets. A file is replaced atomically, and only if its bytes change. */

import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  type Stats,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { adjustRights, type FileRights, modeOfNewFolder, rightsOfReplacement } from "@strongroom/os";
import { replaceFile, requireCreatable, type StagedFile, stageFile } from "@strongroom/os/files";
import { asError, orUndefined } from "@strongroom/runtime";
import { AgentError } from "../errors.ts";
import { idOf } from "./owners.ts";

/** A mode, user or group that is not given stays that of the existing file. */
export interface OutputFile {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly mode?: number | undefined;
  readonly user?: string | undefined;
  readonly group?: string | undefined;
  readonly createsDirectories?: boolean;
  /** Keeps the previous contents in `PATH.bak`. */
  readonly backup?: boolean;
  /** The agent's own part of a file that it appends to. Other programs may change the rest. */
  readonly appended?: Uint8Array | undefined;
}

/** Templates that only call `writeToFile` often have this destination. */
export const DISCARDED = "/dev/null";

interface Replacement {
  readonly file: OutputFile;
  readonly staged: StagedFile;
  readonly previous: Buffer | undefined;
}

/** Returns true if the contents have changed. Throws `AgentError`. */
export function writeOutput(file: OutputFile): boolean {
  return writeOutputs([file]).length > 0;
}

/** For a dry run. Throws the `AgentError` that `writeOutput` would throw for the place of the file. */
export function checkOutput(file: OutputFile): void {
  if (file.path === DISCARDED) return;
  explained(file, () => {
    if (replaceable(file.path)?.isFile() && readOutput(file.path)?.equals(file.bytes)) return;
    requireCreatable(file.path, { createsFolders: file.createsDirectories === true });
  });
}

/**
 * Writes all of the files or none, and returns those whose contents have changed. `beforeChange` gets each of them before
 * the first is replaced. A symbolic link is replaced and never followed, since a less trusted user may have planted it.
 * Throws `AgentError`.
 */
export function writeOutputs<File extends OutputFile>(
  files: readonly File[],
  beforeChange?: (file: File) => void,
): File[] {
  const replacements = new Map<File, Replacement>();
  const done: Replacement[] = [];
  try {
    for (const file of distinctOutputs(files)) {
      const replacement = explained(file, () => stage(file));
      if (replacement !== undefined) replacements.set(file, replacement);
    }
    for (const file of replacements.keys()) explained(file, () => beforeChange?.(file));
    for (const replacement of replacements.values()) {
      explained(replacement.file, () => replacement.staged.commit());
      done.push(replacement);
    }
  } catch (error) {
    for (const { staged } of replacements.values()) staged.discard();
    for (const { file, previous } of done) {
      if (previous === undefined) rmSync(file.path, { force: true });
      else writeOutput({ ...file, bytes: previous, backup: false });
    }
    throw error;
  }
  return [...replacements.keys()];
}

/** Returns the files that end up on the disk. Of several with one path, that is the last. */
export function distinctOutputs<File extends OutputFile>(files: readonly File[]): File[] {
  return [
    ...new Map(files.filter(({ path }) => path !== DISCARDED).map((file) => [resolve(file.path), file])).values(),
  ];
}

/** Undefined unless the path is a regular file that the agent may read. */
export function readOutput(path: string): Buffer | undefined {
  const descriptor = openOutput(path);
  if (descriptor === undefined) return undefined;
  try {
    return fstatSync(descriptor).isFile() ? readFileSync(descriptor) : undefined;
  } finally {
    closeSync(descriptor);
  }
}

function openOutput(path: string): number | undefined {
  return orUndefined(() => openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK));
}

function explained<T>({ path }: OutputFile, step: () => T): T {
  try {
    return step();
  } catch (cause) {
    const { code, message }: NodeJS.ErrnoException = asError(cause);
    const reason =
      code === "EBUSY" || code === "EXDEV"
        ? "it is a mount point and cannot be replaced. Mount its folder instead of the single file"
        : message;
    throw new AgentError(`cannot write ${path}: ${reason}`, { cause });
  }
}

/** Undefined if the file has the right bytes already. */
function stage(file: OutputFile): Replacement | undefined {
  const { path, bytes } = file;
  const wanted = { mode: file.mode, uid: idOf("passwd", file.user), gid: idOf("group", file.group) };
  const found = replaceable(path);
  const existing = found?.isFile() === true ? found : undefined;
  const previous = existing && readAndAdjust(file, wanted);
  if (previous?.equals(bytes) === true) return undefined;
  if (found === undefined && file.createsDirectories === true)
    mkdirSync(dirname(path), { recursive: true, mode: modeOfNewFolder(wanted) });
  const { mode, owner } = rightsOfReplacement(path, existing, wanted);
  if (file.backup === true && previous !== undefined) replaceFile(`${path}.bak`, previous, mode, { owner });
  return { file, previous, staged: stageFile(path, bytes, mode, { flush: true, owner }) };
}

/** Returns what is at the path, which must be a file, a link or nothing. */
function replaceable(path: string): Stats | undefined {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found !== undefined && !found.isFile() && !found.isSymbolicLink()) throw new Error("it is not a regular file");
  return found;
}

/** Reads the existing file. If it has the right bytes already, it gets the configured mode and owner in place. */
function readAndAdjust({ path, bytes }: OutputFile, wanted: FileRights): Buffer | undefined {
  const descriptor = openOutput(path);
  // A file that the agent may not read can still be replaced.
  if (descriptor === undefined) return undefined;
  try {
    const contents = readFileSync(descriptor);
    if (contents.equals(bytes)) adjustRights(descriptor, wanted);
    return contents;
  } finally {
    closeSync(descriptor);
  }
}
