/**
 * A fingerprint covers a piece of code and the declarations that it mentions, in whichever module they are. It leaves out
 * the functions that the code calls: a test that executes them records their own.
 */

import { digestOf, memoized } from "../repository.ts";
import type { Outline, Part } from "./outline.ts";

interface Modules {
  outlineOf(file: string): Outline;
  resolved(specifier: string, importer: string): string | undefined;
}

export class Fingerprints {
  readonly #modules: Modules;
  readonly #names = new Map<string, string>();

  constructor(modules: Modules) {
    this.#modules = modules;
  }

  /** Returns one fingerprint for each function of a file, in the order of their probes. */
  readonly functions = memoized((file) =>
    this.#modules.outlineOf(file).functions.map((part) => this.#part(file, part)),
  );

  /** Covers the statements that run because the file is imported. It is empty if there are none. */
  readonly effects = memoized((file) =>
    this.#modules
      .outlineOf(file)
      .effects.map((part) => this.#part(file, part))
      .join(),
  );

  readonly whole = memoized((file) =>
    digestOf([this.#name(file, "*"), this.effects(file), ...this.functions(file)].join()),
  );

  #part(file: string, { digest, names }: Part): string {
    return names.length === 0 ? digest : digestOf(digest + names.map((name) => this.#name(file, name)).join());
  }

  #name(file: string, name: string): string {
    const key = `${file} ${name}`;
    const known = this.#names.get(key);
    if (known !== undefined) return known;
    // A declaration mentions its own name.
    this.#names.set(key, "");
    const { declarations, links } = this.#modules.outlineOf(file);
    const isMeant = ([one]: readonly [string, ...unknown[]]): boolean => name === "*" || one === name;
    const declared = declarations
      .filter(isMeant)
      .map(([one, part]) => (name === "*" ? this.#name(file, one) : file + this.#part(file, part)));
    const linked = links.filter(isMeant).map(([, specifier, theirName]) => {
      const other = this.#modules.resolved(specifier, file);
      if (other === undefined) return `${specifier} ${theirName}`;
      // A module that this one loads on use is not among its exports.
      return name === "*" && theirName === "*" ? other : this.#name(other, theirName);
    });
    const fingerprint = digestOf([...declared, ...linked].join());
    this.#names.set(key, fingerprint);
    return fingerprint;
  }
}
