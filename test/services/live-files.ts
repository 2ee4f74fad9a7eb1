/** Reads a folder in which a running server renames and deletes files. */
import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

interface Entry {
  readonly path: string;
  readonly mode: number;
  /** Undefined unless it is a regular file. */
  readonly bytes: Buffer | undefined;
  readonly isFolder: boolean;
}

const ATTEMPTS_MAX = 20;

/** Begins again if a file has gone, because it may now have another name. */
export function entriesBelow(folder: string, attempts = ATTEMPTS_MAX): Entry[] {
  try {
    return readdirSync(folder, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      const bytes = entry.isFile() ? readFileSync(path) : undefined;
      return { path, mode: lstatSync(path).mode & 0o777, bytes, isFolder: entry.isDirectory() };
    });
  } catch (error) {
    if (attempts === 1 || (error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return entriesBelow(folder, attempts - 1);
  }
}

/** Returns the files that contain one of the values. */
export function filesWith(folder: string, values: readonly (string | Uint8Array)[]): string[] {
  return entriesBelow(folder)
    .filter(({ bytes }) => values.some((value) => bytes?.includes(Buffer.from(value))))
    .map(({ path }) => path);
}
