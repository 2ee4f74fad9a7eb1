/** Files and directories that only this user can read: by their mode on Unix, and by an access list on Windows. */
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { SYSTEM } from "./name.ts";
import { createForUser } from "./windows-access.ts";

/** Modes by their purpose. Windows tells only two apart: one that all may read gets the access list of its folder. */
export const MODE: Readonly<Record<"private" | "privateScript" | "group" | "shared" | "sharedScript", number>> = {
  private: 0o600,
  privateScript: 0o700,
  group: 0o640,
  shared: 0o644,
  sharedScript: 0o755,
};

export const PERMISSION_BITS = 0o777;

/** Creates a file that must not exist, and opens it to read and write. Throws errors of the file system. */
export function createPrivateFile(path: string): number {
  if (SYSTEM !== "windows") return openSync(path, "wx+", MODE.private);
  if (!createForUser(path, "file")) failAs(path, () => closeSync(openSync(path, "wx")));
  return openSync(path, "r+");
}

/** Creates a directory that must not exist, in one that does. Throws errors of the file system. */
export function createPrivateDirectory(path: string): void {
  if (SYSTEM !== "windows") mkdirSync(path, { mode: MODE.privateScript });
  else if (!createForUser(path, "directory")) failAs(path, () => mkdirSync(path));
}

/** Writes a file that must not exist. Throws errors of the file system. */
export function writePrivateFile(
  path: string,
  contents: string | Uint8Array,
  options: { readonly flush?: boolean } = {},
): void {
  const file = createPrivateFile(path);
  try {
    writeFileSync(file, contents, options);
  } finally {
    closeSync(file);
  }
}

/** Makes all files private that this process creates from now on, including LevelDB's. It has no effect on Windows. */
export function keepNewFilesPrivate(): void {
  process.umask(0o077);
}

/** Node may overwrite the error code of Windows before it can be read. The same call by Node gives its usual error. */
function failAs(path: string, create: () => void): never {
  create();
  rmSync(path, { recursive: true });
  throw new Error(`${path} cannot be made private`);
}
