/**
 * The templates whose files have changed since their command or signal last succeeded. An empty marker lies beside each such
 * file, from before the change, so that the reaction survives any end of the agent.
 */

import { existsSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { MODE } from "@strongroom/os";
import { replaceFile } from "@strongroom/os/files";
import { asError, type Logger } from "@strongroom/runtime";
import type { SavedText } from "../host/persistent-cache.ts";

export class OwedReactions {
  readonly #logger: Logger;
  readonly #saved: SavedText | undefined;
  /** The templates that a cache of the first format names. */
  readonly #cached: Set<string>;
  /** The markers by template. */
  readonly #markers = new Map<string, Set<string>>();

  constructor({ logger }: { readonly logger: Logger }, saved: SavedText | undefined) {
    this.#logger = logger;
    this.#saved = saved;
    this.#cached = new Set(JSON.parse(saved?.restored ?? "[]") as string[]);
  }

  has(name: string): boolean {
    return this.#markers.has(name) || this.#cached.has(name);
  }

  /** Takes over the markers that an earlier run has left beside these files. */
  recall(name: string, paths: readonly string[]): void {
    for (const marker of paths.map(markerOf)) if (existsSync(marker)) this.#note(name, marker);
  }

  /** Notes that a file of the template is about to change. Throws errors of the file system. */
  add(name: string, path: string): void {
    const marker = markerOf(path);
    replaceFile(marker, "", MODE.private, { flush: true });
    this.#note(name, marker);
  }

  delete(name: string): void {
    const markers = this.#markers.get(name) ?? [];
    this.#markers.delete(name);
    try {
      for (const marker of markers) rmSync(marker, { force: true });
      if (this.#cached.delete(name)) this.#saved?.save(JSON.stringify([...this.#cached]));
    } catch (error) {
      this.#logger.warn("the command may run once more", { template: name, error: asError(error) });
    }
  }

  #note(name: string, marker: string): void {
    this.#markers.set(name, (this.#markers.get(name) ?? new Set<string>()).add(marker));
  }
}

function markerOf(path: string): string {
  return join(dirname(path), `.${basename(path)}.pending`);
}
