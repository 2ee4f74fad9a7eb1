/** Temporary directories and files that end with this process, even if it is killed. */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { rmSync, unlinkSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";
import { createPrivateFile } from "./private-files.ts";
import { type DirectoryPlace, temporaryDirectory } from "./temporary-directory.ts";

/** Each removes the directory when its standard input ends. On Windows a file stays until its last reader has ended. */
const SHELL_GUARD = 'read -r _; rm -rf -- "$1"';
const NODE_GUARD = `process.stdin.resume().on("close", () =>
  require("node:fs").promises.rm(process.argv[1], { recursive: true, force: true, maxRetries: 20 }))`;

export interface GuardedDirectory {
  readonly path: string;
  remove(): void;
  /** Works like `remove`, and waits for the guard. A thread that ends before it would leave a zombie. */
  close(): Promise<void>;
}

/** Creates a directory that only this user can read. Throws errors of the file system. */
export function guardedDirectory(prefix: string, place?: DirectoryPlace): GuardedDirectory {
  const path = temporaryDirectory(prefix, place);
  const [program, ...args] =
    SYSTEM === "windows" ? [process.execPath, "-e", NODE_GUARD, path] : ["/bin/sh", "-c", SHELL_GUARD, "sh", path];
  const guard = spawn(program, args, { stdio: ["pipe", "ignore", "ignore"], detached: true, windowsHide: true });
  // Without a shell only `remove` deletes the files.
  guard.on("error", () => {}).unref();
  (guard.stdin as Socket | null)?.unref();
  const guardEnded = new Promise<void>((resolve) => guard.once("close", () => resolve()));
  const remove = (): void => {
    // The guard tries again when this process has ended, and with it all that may have kept a file open.
    const isRemoved = orUndefined(() => rmSync(path, { recursive: true, force: true }) ?? true);
    if (isRemoved) guard.stdin?.end();
  };
  const close = (): Promise<void> => {
    remove();
    guard.ref();
    guard.stdin?.end();
    return guardEnded;
  };
  return { path, remove, close };
}

/**
 * Opens a private file that can also be read by its path. On Linux it has no name, and lies in the first of `folders` that can
 * be written, or else in the temporary directory. Throws errors of the file system.
 */
export function scratchFile(folders: readonly string[]): { readonly descriptor: number; readonly path: string } {
  if (SYSTEM !== "linux") {
    // All that open /dev/fd/N on macOS would share one position.
    const path = join(guardedDirectory("strongroom-copy-").path, "copy");
    return { descriptor: createPrivateFile(path), path };
  }
  const [folder, ...others] = folders;
  const name = join(folder ?? tmpdir(), `.strongroom-${randomUUID()}`);
  try {
    const descriptor = createPrivateFile(name);
    unlinkSync(name);
    return { descriptor, path: `/proc/self/fd/${descriptor}` };
  } catch (error) {
    if (folder === undefined) throw error;
    return scratchFile(others);
  }
}
