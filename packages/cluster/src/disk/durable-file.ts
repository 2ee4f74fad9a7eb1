/** Small files that must be complete or absent after a power cut: keys, certificates, the node's identity. */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { syncDirectory } from "@strongroom/storage";

/**
 * Writes `path` atomically: after a crash at any moment it has the old contents or the new. The contents are written to
 * a temporary file and synced, the file is renamed over `path`, and the directory is synced. Only the owner can read
 * the file (0600).
 */
export function writeFileDurably(path: string, contents: string | Uint8Array): void {
  const temporary = `${path}.tmp`;
  writeFileSync(temporary, contents, { mode: 0o600, flush: true });
  renameSync(temporary, path);
  syncDirectory(dirname(path));
}

/** The text of a file in `directory`; undefined if there is none. */
export function readTextIfPresent(directory: string, name: string): string | undefined {
  try {
    return readFileSync(join(directory, name), "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}
