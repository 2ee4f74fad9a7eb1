/** Writes to paths that the user gave, which may be links, pipes or devices. Only regular files are replaced. */
import {
  accessSync,
  type BigIntStats,
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  lstatSync,
  openSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";
import { createPrivateFile, PERMISSION_BITS } from "./private-files.ts";

export interface WriteTarget {
  /** `file`: a regular file that exists or can be created. `stream`: a pipe or a device, which is written to. */
  readonly kind: "file" | "stream" | "stdout";
  readonly path: string;
  /** Mode of an existing file. */
  readonly mode: number | undefined;
}

const STDOUT = 1;
const STDERR = 2;
const ALL_MAY_READ = 0o004;
const RENAME_ATTEMPTS = 20;
const RENAME_PAUSE_MS = 50;

/**
 * Resolves a path and follows links, even to a file that does not exist yet. `-` is standard output. Throws errors of
 * the file system.
 */
export function writeTarget(given: string): WriteTarget {
  if (given === "-") return { kind: "stdout", path: given, mode: undefined };
  const found = statSync(given, { throwIfNoEntry: false, bigint: true });
  if (found === undefined) return { kind: "file", path: linkedName(given), mode: undefined };
  // Standard output given as /dev/stdout, or by the name of the file that it is redirected to.
  if (isSameFile(found, fstatSync(STDOUT, { bigint: true }))) return { kind: "stdout", path: given, mode: undefined };
  if (!found.isFile()) return { kind: "stream", path: given, mode: undefined };
  return { kind: "file", path: realpathSync(given), mode: Number(found.mode) & PERMISSION_BITS };
}

/**
 * Throws the error of the file system if this process could not create a file at the path. With `createsFolders`, the nearest folder
 * that exists counts.
 */
export function requireCreatable(path: string, { createsFolders }: { readonly createsFolders?: boolean } = {}): void {
  let folder = dirname(resolve(path));
  while (createsFolders && folder !== dirname(folder) && !existsSync(folder)) folder = dirname(folder);
  if (!statSync(folder).isDirectory()) throw new Error(`${folder} is not a folder`);
  accessSync(folder, constants.W_OK | constants.X_OK);
}

/** True if standard output and standard error have the same destination. */
export function hasOneOutput(): boolean {
  // A process has only one console.
  if (SYSTEM === "windows" && process.stdout.isTTY && process.stderr.isTTY) return true;
  return isSameFile(fstatSync(STDOUT, { bigint: true }), fstatSync(STDERR, { bigint: true }));
}

interface ReplaceOptions {
  /** Makes the new contents survive a power failure. */
  readonly flush?: boolean;
  /** An id of -1 leaves the owner or group that a new file gets. */
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined;
}

/** New contents that lie beside their file, and have not yet replaced it. */
export interface StagedFile {
  /** Throws errors of the file system. */
  commit(): void;
  /** Does nothing after `commit`. */
  discard(): void;
}

/** Replaces a file atomically: no reader sees it with other contents, mode or owner. Throws errors of the file system. */
export function replaceFile(path: string, contents: string | Uint8Array, mode: number, options?: ReplaceOptions): void {
  const staged = stageFile(path, contents, mode, options);
  try {
    staged.commit();
  } catch (error) {
    staged.discard();
    throw error;
  }
}

/** Does all of `replaceFile` that needs space or rights, so that several files can be replaced together. */
export function stageFile(
  path: string,
  contents: string | Uint8Array,
  mode: number,
  { flush = false, owner }: ReplaceOptions = {},
): StagedFile {
  const part = `${path}.${process.pid}`;
  const discard = (): void => rmSync(part, { force: true });
  // A process that died may have left this file under the same process id, above all in a container.
  discard();
  try {
    const file = SYSTEM === "windows" && mode & ALL_MAY_READ ? openSync(part, "wx") : createPrivateFile(part);
    try {
      writeFileSync(file, contents, { flush });
      if (owner !== undefined) fchownSync(file, owner.uid, owner.gid);
      // On Windows a mode could only make the file read-only, and then it could not be replaced.
      if (SYSTEM !== "windows") fchmodSync(file, mode);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    discard();
    throw error;
  }
  return { commit: () => renameOver(part, path), discard };
}

/** Windows refuses to replace a file that is open, as each new one briefly is in a virus scanner. */
function renameOver(part: string, path: string): void {
  for (let attempt = 1; SYSTEM === "windows" && attempt < RENAME_ATTEMPTS; attempt++) {
    if (orUndefined(() => renameSync(part, path) ?? true)) return;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RENAME_PAUSE_MS);
  }
  renameSync(part, path);
}

/** The numbers of files on Windows need all 64 bits, and its devices have none. */
function isSameFile(a: BigIntStats, b: BigIntStats): boolean {
  return a.ino !== 0n && a.ino === b.ino && a.dev === b.dev;
}

function linkedName(name: string): string {
  const isLink = lstatSync(name, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? linkedName(resolve(realpathSync(dirname(name)), readlinkSync(name))) : name;
}
