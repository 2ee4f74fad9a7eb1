/** Writes to paths that the user gave, which may be links, pipes or devices. Only regular files are replaced. */
import {
  closeSync,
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

export interface WriteTarget {
  /** `file`: a regular file that exists or can be created. `stream`: a pipe or a device, which is written to. */
  readonly kind: "file" | "stream" | "stdout";
  readonly path: string;
  /** Mode of an existing file. */
  readonly mode: number | undefined;
}

const STDOUT = 1;

/**
 * Resolves a path and follows links, even to a file that does not exist yet. `-` is standard output. Throws errors of
 * the file system.
 */
export function writeTarget(given: string): WriteTarget {
  if (given === "-") return { kind: "stdout", path: given, mode: undefined };
  const found = statSync(given, { throwIfNoEntry: false });
  if (found === undefined) return { kind: "file", path: linkedName(given), mode: undefined };
  const stdout = fstatSync(STDOUT);
  // Standard output given as /dev/stdout, or by the name of the file that it is redirected to.
  if (found.ino === stdout.ino && found.dev === stdout.dev) return { kind: "stdout", path: given, mode: undefined };
  if (!found.isFile()) return { kind: "stream", path: given, mode: undefined };
  return { kind: "file", path: realpathSync(given), mode: found.mode & 0o777 };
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
    const file = openSync(part, "wx", 0o600);
    try {
      writeFileSync(file, contents, { flush });
      if (owner !== undefined) fchownSync(file, owner.uid, owner.gid);
      fchmodSync(file, mode);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    discard();
    throw error;
  }
  return { commit: () => renameSync(part, path), discard };
}

function linkedName(name: string): string {
  const isLink = lstatSync(name, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? linkedName(resolve(realpathSync(dirname(name)), readlinkSync(name))) : name;
}
