/** Files for one program that are removed with it, in memory where the system has a file system for that. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "@strongroom/runtime/files";
import { attempt, LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { privateDirectory } from "../output/private-directory.ts";

/** Removes the directory when its standard input ends, which happens even if this process is killed. */
const GUARD = 'read -r _; rm -rf -- "$1"';

export class SecretFiles {
  readonly #directory: string;
  readonly #guard: ChildProcess;

  /**
   * Creates a directory that only this user can read. `scripts`: files can be executed, for which file systems in memory
   * are often not mounted. Throws `LocalError`.
   */
  constructor(environment: Context["environment"], { scripts = false }: { readonly scripts?: boolean } = {}) {
    this.#directory = privateDirectory(environment, "strongroom-run-", { inMemory: !scripts });
    this.#guard = spawn("/bin/sh", ["-c", GUARD, "sh", this.#directory], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    // Without a shell only `remove` deletes the files.
    this.#guard.on("error", () => {});
  }

  /** Writes a file atomically and returns its path. Throws `LocalError`. */
  write(name: string, value: string, mode: 0o600 | 0o700 = 0o600): string {
    const path = join(this.#directory, name);
    attempt(`Cannot write to ${this.#directory}`, () => replaceFile(path, value, mode));
    return path;
  }

  /** Writes one file for each value and removes all others. Returns the paths by name. Throws `LocalError`. */
  replaceAll(values: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
    const paths = new Map([...values].map(([name, value]) => [name, this.write(name, value)]));
    for (const name of readdirSync(this.#directory)) {
      if (!paths.has(name)) rmSync(join(this.#directory, name), { recursive: true, force: true });
    }
    return paths;
  }

  /** Creates a named pipe and returns its path. Node has no function for that. Throws `LocalError`. */
  makePipe(name: string): string {
    const path = join(this.#directory, name);
    const { status, error, stderr } = spawnSync("mkfifo", [path], { encoding: "utf8" });
    if (status === 0) return path;
    throw new LocalError(`Cannot create a pipe with mkfifo: ${error?.message ?? stderr.trim()}`, { cause: error });
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
    this.#guard.stdin?.end();
  }
}
