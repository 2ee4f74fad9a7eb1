/** Notices that files have changed, without reading them. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/**
 * Returns a text that changes with the files. A folder stands for the files in it. Returns undefined if one is missing or
 * is not regular: a pipe can be read only once.
 */
export function stampOf(paths: readonly string[]): string | undefined {
  try {
    const stats = paths.flatMap((path) => {
      const own = statSync(path);
      if (!own.isDirectory()) return own;
      return readdirSync(path)
        .map((name) => statSync(join(path, name)))
        .filter((each) => !each.isDirectory());
    });
    if (stats.every((each) => each.isFile())) return stats.map(({ ino, ctimeMs, size }) => [ino, ctimeMs, size]).join();
  } catch {
    // A file is missing.
  }
  return undefined;
}
