/** Writes the files that hold secrets. A file is replaced atomically, and only if its bytes change. */
import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  type Stats,
  statSync,
} from "node:fs";
import { dirname } from "node:path";
import { asError } from "@strongroom/runtime";
import { replaceFile } from "@strongroom/runtime/files";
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
}

const DEFAULT_MODE = 0o644;
const MODE_BITS = 0o7777;
/** Templates that only call `writeToFile` often have this destination. */
const DISCARDED = "/dev/null";

/**
 * Returns true if the contents have changed. `beforeChange` runs first in that case. A symbolic link is replaced and
 * never followed, since a less trusted user may have planted it. Throws `AgentError`.
 */
export function writeOutput(file: OutputFile, beforeChange?: () => void): boolean {
  if (file.path === DISCARDED) return false;
  try {
    return write(file, beforeChange);
  } catch (cause) {
    const { code, message }: NodeJS.ErrnoException = asError(cause);
    const reason =
      code === "EBUSY" || code === "EXDEV"
        ? "it is a mount point and cannot be replaced. Mount its folder instead of the single file"
        : message;
    throw new AgentError(`cannot write ${file.path}: ${reason}`, { cause });
  }
}

function write(file: OutputFile, beforeChange: (() => void) | undefined): boolean {
  const { path, bytes } = file;
  const wanted = { uid: idOf("passwd", file.user), gid: idOf("group", file.group) };
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found !== undefined && !found.isFile() && !found.isSymbolicLink()) throw new Error("it is not a regular file");
  const existing = found?.isFile() === true ? found : undefined;
  const previous = existing && readAndAdjust(file, wanted);
  if (previous?.equals(bytes) === true) return false;
  beforeChange?.();
  if (found === undefined && file.createsDirectories === true)
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  const mode = file.mode ?? (existing === undefined ? modeOfNewFile(path) : existing.mode & MODE_BITS);
  const owner = { uid: wanted.uid ?? keptUser(existing), gid: wanted.gid ?? keptGroup(existing, mode) };
  if (file.backup === true && previous !== undefined) replaceFile(`${path}.bak`, previous, mode, { owner });
  replaceFile(path, bytes, mode, { flush: true, owner });
  return true;
}

/** Reads the existing file. If it has the right bytes already, it gets the configured mode and owner in place. */
function readAndAdjust(
  { path, bytes, mode }: OutputFile,
  wanted: { uid: number | undefined; gid: number | undefined },
): Buffer | undefined {
  let descriptor: number;
  try {
    descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  } catch {
    // A file that the agent may not read can still be replaced.
    return undefined;
  }
  try {
    const contents = readFileSync(descriptor);
    if (!contents.equals(bytes)) return contents;
    const now = fstatSync(descriptor);
    const { uid = now.uid, gid = now.gid } = wanted;
    if (uid !== now.uid || gid !== now.gid) fchownSync(descriptor, uid, gid);
    if (mode !== undefined && mode !== (now.mode & MODE_BITS)) fchmodSync(descriptor, mode);
    return contents;
  } finally {
    closeSync(descriptor);
  }
}

/** A file that replaces a link is no more readable than the link's target. */
function modeOfNewFile(path: string): number {
  return (statSync(path, { throwIfNoEntry: false })?.mode ?? DEFAULT_MODE) & DEFAULT_MODE;
}

/** Only root can give a file to another user. */
function keptUser(existing: Stats | undefined): number {
  return existing !== undefined && process.geteuid?.() === 0 ? existing.uid : -1;
}

/** A group with rights of its own must stay, so the write fails if the agent is no member of it. */
function keptGroup(existing: Stats | undefined, mode: number): number {
  if (existing === undefined) return -1;
  const hasOwnRights = ((mode >> 3) & 0o7) !== (mode & 0o7);
  const mayKeep = process.geteuid?.() === 0 || process.getgroups?.().includes(existing.gid) === true;
  return hasOwnRights || mayKeep ? existing.gid : -1;
}
