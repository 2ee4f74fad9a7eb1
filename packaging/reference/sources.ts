/** The files of the repository, for the pages that are made from source text. */
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

export const ROOT: string = resolve(import.meta.dirname, "../..");

export function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}

/** Returns the matching paths in ascending order, without tests and their helpers. */
export function sourceFiles(...patterns: string[]): string[] {
  return globSync(patterns, { cwd: ROOT })
    .filter((file) => !/\.test\.ts$|_test\.go$|\/testing\//.test(file))
    .sort();
}
