/** Files for one program that are removed with it, in memory where the system has a file system for that. */

import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileKey, MODE } from "@strongroom/os";
import { replaceFile } from "@strongroom/os/files";
import { type GuardedDirectory, guardedDirectory } from "@strongroom/os/programs";
import { attempt, LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";

export class SecretFiles {
  readonly #directory: GuardedDirectory;

  /**
   * Creates a directory that only this user can read. `scripts`: files can be executed, for which file systems in memory
   * are often not mounted. Throws `LocalError`.
   */
  constructor(environment: Context["environment"], { scripts = false }: { readonly scripts?: boolean } = {}) {
    const place = { inMemory: scripts ? undefined : environment };
    this.#directory = attempt("Cannot create a temporary directory", () => guardedDirectory("strongroom-run-", place));
  }

  /** Writes a file atomically and returns its path. Throws `LocalError`. */
  write(name: string, value: string, mode: number = MODE.private): string {
    const path = join(this.#directory.path, name);
    attempt(`Cannot write to ${this.#directory.path}`, () => replaceFile(path, value, mode));
    return path;
  }

  /** Writes one file for each value and removes all others. Returns the paths by name. Throws `LocalError`. */
  replaceAll(values: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
    refuseTwins([...values.keys()]);
    const paths = new Map([...values].map(([name, value]) => [name, this.write(name, value)]));
    // Where case does not count, a file may keep an earlier spelling of its name.
    const kept = new Set([...paths.keys()].map(fileKey));
    for (const name of readdirSync(this.#directory.path)) {
      if (!kept.has(fileKey(name))) rmSync(join(this.#directory.path, name), { recursive: true, force: true });
    }
    return paths;
  }

  remove(): void {
    this.#directory.remove();
  }
}

function refuseTwins(names: readonly string[]): void {
  const twins = [...Map.groupBy(names, fileKey).values()].find(({ length }) => length > 1);
  if (twins !== undefined) throw new LocalError(`${twins.join(" and ")} would be the same file. Rename one key.`);
}
