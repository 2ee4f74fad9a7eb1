/** Reads a repository with git's plumbing commands, whose output does not depend on the user's configuration. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createReadStream, existsSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { installedProgram } from "@strongroom/os";
import { asError, LINE_FEED } from "@strongroom/runtime";
import { LeakScanError } from "../errors.ts";
import { ByteReader, type Chunks } from "./byte-reader.ts";

const SUBMODULE_MODE = "160000";

/** A file that a commit or the index adds or changes. */
export interface Change {
  readonly path: string;
  readonly blob: string;
  /** Undefined for a new file. */
  readonly before: string | undefined;
}

/** One entry of git's raw difference: a commit whose changes follow, a change, or the path of a submodule. */
type RawEntry = { readonly commit: string } | { readonly change: Change } | { readonly submodule: string };

export class Repository {
  readonly folder: string;
  readonly #environment: NodeJS.ProcessEnv;
  #gitFolder: Promise<string> | undefined;

  /** `folder` is any folder of the repository. */
  constructor(folder: string, environment: NodeJS.ProcessEnv = process.env) {
    this.folder = folder;
    this.#environment = { ...environment, GIT_NO_REPLACE_OBJECTS: "1", GIT_FLUSH: "0" };
  }

  /** Returns the output of a command. Throws `LeakScanError` with git's reason. */
  async output(args: readonly string[], input: readonly string[] = []): Promise<string> {
    return (await text(Readable.from(this.#run(args, input)))).trimEnd();
  }

  /** Works like `output`, and returns the lines that are not empty. */
  async lines(args: readonly string[], input: readonly string[] = []): Promise<string[]> {
    return (await this.output(args, input)).split("\n").filter(Boolean);
  }

  /** Returns the type of each object that the repository has, by its id. */
  async typesOf(ids: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const lines = ids.length === 0 ? [] : await this.lines(["cat-file", "--batch-check"], ids);
    const fields = lines.map((line) => line.split(" ")).filter(({ length }) => length === 3);
    return new Map(fields.map(([id = "", type = ""]) => [id, type]));
  }

  /** Returns the id of the commit that is checked out; undefined before the first commit. */
  head(): Promise<string | undefined> {
    return this.output(["rev-parse", "--verify", "--quiet", "HEAD^{commit}"]).catch(() => undefined);
  }

  /** Returns the content of a file of Git LFS by its SHA-256; undefined if it has not been fetched. */
  readonly largeFile = async (id: string): Promise<Chunks | undefined> => {
    this.#gitFolder ??= this.output(["rev-parse", "--path-format=absolute", "--git-common-dir"]);
    const file = join(await this.#gitFolder, "lfs", "objects", id.slice(0, 2), id.slice(2, 4), id);
    return existsSync(file) ? createReadStream(file) : undefined;
  };

  /** Yields the entries of `diff-tree` or `diff-index`, without deletions. */
  async *differences(args: readonly string[], input: readonly string[] = []): AsyncGenerator<RawEntry> {
    const [command = "", ...rest] = args;
    const reader = new ByteReader(
      this.#run([command, "--raw", "-z", "--no-abbrev", "--diff-filter=d", ...rest], input),
    );
    for (let field = await reader.until(0); field !== undefined; field = await reader.until(0)) {
      if (!field.startsWith(":")) {
        yield { commit: field };
        continue;
      }
      const [, mode, before = "", blob = "", status = ""] = field.split(" ");
      if (/^[RC]/.test(status)) await reader.until(0);
      const path = (await reader.until(0)) ?? "";
      const isFile = /[^0]/.test(before) && !field.startsWith(`:${SUBMODULE_MODE}`);
      if (mode === SUBMODULE_MODE) yield { submodule: path };
      else if (/[^0]/.test(blob)) yield { change: { path, blob, before: isFile ? before : undefined } };
    }
  }

  /** Calls `visit` with the content of each object in turn, or with undefined if the repository lacks it. */
  async objects(
    names: readonly string[],
    visit: (index: number, content: { readonly bytes: number; readonly chunks: Chunks } | undefined) => Promise<void>,
  ): Promise<void> {
    const output = this.#run(["cat-file", "--batch", "--buffer"], names);
    const reader = new ByteReader(output);
    try {
      for (let index = 0; ; index++) {
        const line = await reader.until(LINE_FEED);
        if (line === undefined) return;
        const bytes = Number(/^[\da-f]+ [a-z]+ (\d+)$/.exec(line)?.[1]);
        if (Number.isNaN(bytes)) {
          await visit(index, undefined);
          continue;
        }
        await reader.part(bytes, (chunks) => visit(index, { bytes, chunks }));
        await reader.read(1);
      }
    } finally {
      await output.return();
    }
  }

  async *#run(args: readonly string[], input: readonly string[]): AsyncGenerator<Uint8Array, void> {
    const child = spawn(installedProgram("git"), ["-C", this.folder, ...args], { env: this.#environment });
    try {
      await once(child, "spawn");
    } catch (cause) {
      const isMissing = (cause as NodeJS.ErrnoException).code === "ENOENT";
      const message = isMissing
        ? "git was not found. Install Git, or add its folder to PATH."
        : `git cannot be started: ${asError(cause).message}`;
      throw new LeakScanError(message, { cause });
    }
    const [closed, reason] = [once(child, "close"), text(child.stderr)];
    // git may end before it has read its input, and then its exit code tells why.
    child.stdin.on("error", () => {}).end(input.map((line) => `${line}\n`).join(""));
    try {
      yield* child.stdout as AsyncIterable<Uint8Array>;
      const [code] = (await closed) as [number | null];
      if (code !== 0) throw new LeakScanError(`git ${args[0]} failed: ${(await reason).trim() || `exit code ${code}`}`);
    } finally {
      child.kill();
    }
  }
}
