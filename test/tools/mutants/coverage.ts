/**
 * Remembers which probes each test file hits, in `node_modules/.cache/mutants`. A record holds until the test, one of its
 * helpers, or a source in which it called a function changes.
 */

import { hash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import type { Fault } from "./faults.ts";
import { importsOf } from "./imports.ts";
import { CACHE, isProduct, textOf, writeAtomically } from "./repository.ts";
import type { Measured } from "./test-run.ts";

interface Stored {
  readonly seconds: number;
  readonly longestSeconds: number;
  /** Of the files that `probes` depends on. Empty if a fault was hit, since that may have changed the test's course. */
  readonly digest: string;
  readonly probes: Readonly<Record<string, readonly number[]>>;
}

const MODULES_A_SECOND = 100;

export class Coverage {
  readonly #directory: string;
  readonly #records = new Map<string, Stored | undefined>();
  readonly #digests = new Map<string, string>();

  constructor(directory = `${CACHE}/coverage`) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true });
  }

  /** Without a valid record, a test may reach all that it imports. */
  mayReach(test: string, { file, probe }: Fault): boolean {
    if (!importsOf(test).has(file)) return false;
    const record = this.#record(test);
    return record === undefined || record.digest === "" || (record.probes[file]?.includes(probe) ?? false);
  }

  /** The longest time in which the file's last run ended no test. */
  longestSeconds(test: string): number | undefined {
    return this.#record(test)?.longestSeconds;
  }

  /** Estimates the seconds of a process that runs only this test file. */
  cost(test: string): number {
    return 1 + importsOf(test).size / MODULES_A_SECOND + (this.#record(test)?.seconds ?? 0);
  }

  /** `isClean` says that the test has hit no active fault. */
  add(test: string, { seconds, longestSeconds, hits }: Measured, isClean: boolean): void {
    if (!isClean && this.#record(test)?.digest) return;
    const probes: Record<string, number[]> = {};
    for (const hit of isClean ? hits : []) {
      const file = hit.slice(0, hit.lastIndexOf(" "));
      if (!importsOf(test).has(file)) continue;
      probes[file] ??= [];
      probes[file].push(Number(hit.slice(file.length)));
    }
    const record = { seconds, longestSeconds, digest: isClean ? this.#digest(test, probes) : "", probes };
    this.#records.set(test, record);
    writeAtomically(this.#path(test), JSON.stringify(record));
  }

  #record(test: string): Stored | undefined {
    if (!this.#records.has(test)) this.#records.set(test, this.#read(test));
    return this.#records.get(test);
  }

  #read(test: string): Stored | undefined {
    try {
      const record: Stored = JSON.parse(readFileSync(this.#path(test), "utf8"));
      return record.digest === this.#digest(test, record.probes) ? record : { ...record, digest: "" };
    } catch {
      // A record that is missing or damaged is measured again.
      return undefined;
    }
  }

  #digest(test: string, probes: Stored["probes"]): string {
    const files = [...importsOf(test)].filter((file) => file in probes || !isProduct(file)).sort();
    const digests = ["test/tools/mutants/faults.ts", ...files].map((file) => {
      if (!this.#digests.has(file)) this.#digests.set(file, hash("sha256", textOf(file)));
      return this.#digests.get(file);
    });
    return hash("sha256", digests.join());
  }

  #path(test: string): string {
    return `${this.#directory}/${encodeURIComponent(test)}.json`;
  }
}
