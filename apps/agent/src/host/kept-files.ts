/**
 * The files that the agent has written, each with the template or sink that owns it. It notices a file that was removed or
 * changed, and writes it again from memory, which needs no cluster.
 */

import { lstatSync, type Stats } from "node:fs";
import { resolve } from "node:path";
import { parseObject } from "@strongroom/delivery";
import { rightsOf } from "@strongroom/os";
import { asError, concatBytes, type Logger, orUndefined } from "@strongroom/runtime";
import { sha256Hex } from "@strongroom/runtime/node";
import { AgentError } from "../errors.ts";
import { distinctOutputs, type OutputFile, readOutput, writeOutputs } from "./output-file.ts";
import type { SavedText } from "./persistent-cache.ts";

export interface OwnedFile extends OutputFile {
  readonly owner: string;
}

interface Kept {
  readonly file: OwnedFile;
  readonly digest: string;
  readonly stats: Stats | undefined;
  /** The result of `look` for the intact file. */
  readonly appearance: string;
}

/** The SHA-256 of each file, by its owner and its path. */
type Digests = Record<string, Record<string, string>>;

export class KeptFiles {
  readonly #logger: Logger;
  readonly #saved: SavedText | undefined;
  /** By owner and absolute path. A path that two owners write belongs to the later one, or they would undo each other. */
  readonly #owners = new Map<string, Map<string, Kept>>();
  readonly #repairErrors = new Map<string, Error>();
  readonly #earlier: Digests;
  #savedText: string | undefined;

  /** With `saved`, a later run can tell that the files are those of this one. */
  constructor({ logger }: { readonly logger: Logger }, saved: SavedText | undefined) {
    this.#logger = logger;
    this.#saved = saved;
    this.#savedText = saved?.restored;
    this.#earlier = (parseObject(saved?.restored ?? "") ?? {}) as Digests;
  }

  get hasEarlierRun(): boolean {
    return Object.keys(this.#earlier).length > 0;
  }

  /** Writes the files of several owners as `writeOutputs` does, and keeps them in place of the owners' earlier ones. */
  write(owned: ReadonlyMap<string, readonly OutputFile[]>, beforeChange?: (file: OwnedFile) => void): OwnedFile[] {
    const files = distinctOutputs([...owned].flatMap(([owner, own]) => own.map((file) => ({ ...file, owner }))));
    const changed = writeOutputs(
      files.map((file) => this.#withRights(file)),
      beforeChange,
    );
    for (const owner of owned.keys()) this.#owners.set(owner, new Map());
    for (const file of files) this.#keep(file);
    this.#save();
    return changed;
  }

  /** Returns an error that names a file of the owner which is not as it was written. */
  damageOf(owner: string): Error | undefined {
    const [file] = this.#damaged(owner);
    if (file === undefined) return undefined;
    return this.#repairErrors.get(owner) ?? new AgentError(`${file.path} was removed or changed by another program`);
  }

  /** Returns true if it has restored the contents of a file. `damageOf` reports a failure. */
  repair(owner: string, beforeChange?: (file: OwnedFile) => void): boolean {
    try {
      const damaged = this.#damaged(owner).map((file) => {
        if (file.appended === undefined) return file;
        return { ...file, bytes: concatBytes([readOutput(file.path) ?? new Uint8Array(), file.appended]) };
      });
      // The backup is for the previous secret.
      const restored = damaged.map((file) => ({ ...this.#withRights(file), backup: false }));
      const changed = writeOutputs(restored, beforeChange);
      for (const file of damaged) this.#keep(file);
      for (const { path } of changed) this.#logger.warn("restored a file that was removed or changed", { path });
      this.#repairErrors.delete(owner);
      return changed.length > 0;
    } catch (thrown) {
      const error = asError(thrown);
      if (!this.#repairErrors.has(owner)) this.#logger.error("a file was not restored", { error });
      this.#repairErrors.set(owner, error);
      return false;
    }
  }

  /** Takes the owner's files as intact in their present state. */
  accept(owner: string): void {
    for (const file of this.#damaged(owner)) this.#keep(file);
  }

  /** Keeps the files that an earlier run wrote for the owner. Returns false unless all of them are unchanged. */
  resume(owner: string): boolean {
    if (!Object.hasOwn(this.#earlier, owner)) return false;
    const files: OwnedFile[] = [];
    for (const [path, digest] of Object.entries(this.#earlier[owner] ?? {})) {
      const bytes = readOutput(path);
      if (bytes === undefined || sha256Hex(bytes) !== digest) return false;
      files.push({ owner, path, bytes, createsDirectories: true });
    }
    for (const file of files) this.#keep(file);
    return true;
  }

  #damaged(owner: string): OwnedFile[] {
    const all = [...(this.#owners.get(owner)?.values() ?? [])];
    return all.filter(({ file, appearance }) => look(file) !== appearance).map(({ file }) => file);
  }

  #keep(file: OwnedFile): void {
    const path = resolve(file.path);
    const kept = { file, digest: sha256Hex(file.bytes), stats: statsOf(path), appearance: look(file) };
    for (const files of this.#owners.values()) files.delete(path);
    this.#owners.set(file.owner, (this.#owners.get(file.owner) ?? new Map<string, Kept>()).set(path, kept));
  }

  /** A file that was removed gets the mode and owner that it had, since those of a new file may be wider. */
  #withRights(file: OwnedFile): OwnedFile {
    const stats = this.#owners.get(file.owner)?.get(resolve(file.path))?.stats;
    if (stats === undefined || statsOf(file.path) !== undefined) return file;
    const had = rightsOf(stats);
    const { mode = had.mode, user = had.uid?.toString(), group = had.gid?.toString() } = file;
    return { ...file, mode, user, group };
  }

  #save(): void {
    if (this.#saved === undefined) return;
    const digests = [...this.#owners].map(([owner, files]) => [
      owner,
      Object.fromEntries([...files].map(([path, { digest }]) => [path, digest])),
    ]);
    // An owner that has not written yet still needs its entry if this run ends early.
    const paths = new Set([...this.#owners.values()].flatMap((files) => [...files.keys()]));
    const earlier = Object.entries(this.#earlier).filter(([, own]) => !Object.keys(own).some((one) => paths.has(one)));
    const text = JSON.stringify(Object.fromEntries([...earlier, ...digests]));
    if (text === this.#savedText) return;
    try {
      this.#saved.save(text);
      this.#savedText = text;
    } catch (error) {
      this.#logger.warn("the cache was not saved", { error: asError(error) });
    }
  }
}

/** Describes all of a file that matters to its reader. */
function look({ path, appended }: OutputFile): string {
  const stats = statsOf(path);
  if (stats === undefined) return "missing";
  const bytes = readOutput(path);
  if (appended !== undefined) return String(bytes?.includes(Buffer.from(appended)));
  return `${stats.mode} ${stats.uid} ${stats.gid} ${bytes === undefined ? stats.mtimeMs : sha256Hex(bytes)}`;
}

/** Undefined unless the path is a regular file. */
function statsOf(path: string): Stats | undefined {
  const stats = orUndefined(() => lstatSync(path));
  return stats?.isFile() ? stats : undefined;
}
