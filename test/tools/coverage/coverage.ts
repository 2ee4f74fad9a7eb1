/**
 * Remembers what each test file has used when it passed: functions, files and programs. A record is current in any work
 * tree in which all of that is unchanged.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import type { Fault } from "../mutants/faults.ts";
import {
  allFiles,
  CACHE,
  digestOf,
  isProbed,
  isProduct,
  isWithin,
  memoized,
  ROOT,
  textOf,
  writeAtomically,
} from "../repository.ts";
import { Fingerprints } from "./fingerprints.ts";
import { importsOf, outlineOf, resolved } from "./imports.ts";
import type { Measured } from "./measured.ts";
import type { Times } from "./times.ts";

interface Executed {
  readonly fingerprints: string[];
  /** The probes of faults. Their numbers hold only for the text whose digest is `text`. */
  readonly probes: number[];
  readonly text: string;
}

interface Stored extends Times {
  /** Covers all that the test depends on besides `files`. */
  readonly digest: string;
  /** Each is `PATH read` or `PATH run`. */
  readonly uses: readonly string[];
  readonly files: Readonly<Record<string, Executed>>;
}

/** Every test depends on these files. */
const SETTINGS = ["vitest.config.ts", "test/tools/vitest/before-each-file.ts", "test/tools/vitest/resolve-once.ts"];
/** Each work tree and branch may need its own record of a test. */
const RECORDS_A_TEST = 8;
const MODULES_A_SECOND = 100;

export class Coverage {
  readonly #directory: string;
  readonly #startMs = Date.now();
  readonly #files = allFiles();
  readonly #fingerprints = new Fingerprints({ outlineOf, resolved });
  readonly #records = new Map<string, { current?: Stored; latest?: Stored }>();
  readonly #settings = digestOf(
    [
      process.env["STRONGROOM_PROPERTY_SEED"],
      process.env["STRONGROOM_SEED"],
      libraries(),
      ...SETTINGS.map(textOf),
    ].join(),
  );

  constructor(directory = `${CACHE}/coverage`) {
    this.#directory = directory;
  }

  /** Whether the test has passed with all that it uses as it is now. */
  isCurrent(test: string): boolean {
    return this.#recordsOf(test).current !== undefined;
  }

  /** Whether the test imports one of `files`, or has read or run it. Without a record, it may use any file. */
  mayUse(test: string, files: readonly string[]): boolean {
    const { latest } = this.#recordsOf(test);
    if (latest === undefined) return true;
    const paths = [...SETTINGS, ...latest.uses.flatMap((use) => [split(use).path, ...this.#filesOf(use)])];
    return files.some(
      (file) =>
        /package(?:-lock)?\.json$/.test(file) ||
        importsOf(test).has(file) ||
        paths.some((path) => isWithin(file, path)),
    );
  }

  /** Without a current record, a test may reach all that it imports. */
  mayReach(test: string, { file, probe }: Fault): boolean {
    if (!importsOf(test).has(file)) return false;
    const { current } = this.#recordsOf(test);
    const executed = current?.files[file];
    if (executed === undefined) return current === undefined;
    return executed.text !== textDigest(file) || executed.probes.includes(probe);
  }

  /** The longest time in which the file's last run ended no test. */
  longestSeconds(test: string): number | undefined {
    return this.#recordsOf(test).latest?.longestSeconds;
  }

  seconds(test: string): number {
    return this.#recordsOf(test).latest?.seconds ?? 0;
  }

  /** Estimates the seconds of a process that runs only this test file. */
  cost(test: string): number {
    return 1 + importsOf(test).size / MODULES_A_SECOND + this.seconds(test);
  }

  /** Records a pass, unless one of the test's files has been edited meanwhile. */
  add(test: string, { seconds, longestSeconds, hits }: Measured): void {
    const files: Record<string, Executed> = {};
    const uses: string[] = [];
    for (const hit of hits) {
      const { path, what } = split(hit);
      const probe = Number(what);
      if (Number.isNaN(probe)) uses.push(hit);
      if (Number.isNaN(probe) || textDigest(path) === "") continue;
      files[path] ??= { fingerprints: [], probes: [], text: textDigest(path) };
      if (probe > 0) files[path].probes.push(probe);
      else files[path].fingerprints.push(this.#fingerprints.functions(path)[-1 - probe] ?? "");
    }
    const isEdited = (file: string) =>
      (statSync(`${ROOT}/${file}`, { throwIfNoEntry: false })?.mtimeMs ?? 0) > this.#startMs;
    if ([...importsOf(test), ...uses.flatMap(this.#filesOf)].some(isEdited)) return;
    const record = { seconds, longestSeconds, digest: this.#digest(test, uses), uses, files };
    this.#records.set(test, { current: record, latest: record });
    mkdirSync(this.#folder(test), { recursive: true });
    writeAtomically(`${this.#folder(test)}/${this.#startMs}.json`, JSON.stringify(record));
    for (const old of this.#paths(test).slice(RECORDS_A_TEST)) rmSync(old, { force: true });
  }

  /** Takes back `add`. */
  remove(test: string): void {
    this.#records.delete(test);
    rmSync(`${this.#folder(test)}/${this.#startMs}.json`, { force: true });
  }

  #recordsOf(test: string): { current?: Stored; latest?: Stored } {
    const found = this.#records.get(test) ?? {};
    for (const path of this.#records.has(test) ? [] : this.#paths(test)) {
      const record = readRecord(path);
      if (record === undefined) continue;
      found.latest ??= record;
      if (!this.#holds(test, record)) continue;
      found.current = record;
      break;
    }
    this.#records.set(test, found);
    return found;
  }

  #holds(test: string, { digest, uses, files }: Stored): boolean {
    const isUnchanged = ([file, { fingerprints }]: [string, Executed]): boolean =>
      fingerprints.every((one) => this.#fingerprints.functions(file).includes(one));
    return digest === this.#digest(test, uses) && Object.entries(files).every(isUnchanged);
  }

  #digest(test: string, uses: readonly string[]): string {
    return digestOf([this.#settings, ...this.#importDigests(test), ...uses.map(this.#useDigest)].join());
  }

  readonly #importDigests = memoized((test) => [...importsOf(test)].map(this.#importDigest).filter(Boolean).sort());

  readonly #importDigest = memoized((file) =>
    isProbed(file) ? this.#fingerprints.effects(file) : this.#codeDigest(file),
  );

  readonly #useDigest = memoized((use) => {
    const { path, what } = split(use);
    const files = this.#filesOf(use);
    if (files.length === 0) return digestOf(this.#files.filter((file) => isWithin(file, path)).join());
    return digestOf(files.map((file) => (what === "run" ? this.#codeDigest(file) : textDigest(file))).join());
  });

  /** Returns the files whose content a use depends on. The use of a folder depends only on the names in it. */
  readonly #filesOf = memoized((use): readonly string[] => {
    const { path, what } = split(use);
    if (!statSync(`${ROOT}/${path}`, { throwIfNoEntry: false })?.isFile()) return [];
    if (what === "read") return [path];
    // Another process has no probes, so all that it may load counts.
    return /(?:^|\/)bin\//.test(path) ? [path, ...this.#files.filter(isProduct)] : [...importsOf(path)];
  });

  #codeDigest(file: string): string {
    return /\.tsx?$/.test(file) ? this.#fingerprints.whole(file) : textDigest(file);
  }

  /** Returns the paths of the test's records, newest first. */
  #paths(test: string): string[] {
    const cwd = this.#folder(test);
    return (existsSync(cwd) ? readdirSync(cwd) : [])
      .filter((name) => name.endsWith(".json"))
      .sort()
      .reverse()
      .map((name) => `${cwd}/${name}`);
  }

  #folder(test: string): string {
    return `${this.#directory}/${encodeURIComponent(test)}`;
  }
}

const textDigest = memoized((file) => (existsSync(`${ROOT}/${file}`) ? digestOf(readFileSync(`${ROOT}/${file}`)) : ""));

function split(hit: string): { path: string; what: string } {
  const space = hit.lastIndexOf(" ");
  return { path: hit.slice(0, space), what: hit.slice(space + 1) };
}

function libraries(): string {
  const packages: Record<string, { version?: string }> = JSON.parse(textOf("package-lock.json")).packages;
  return Object.entries(packages)
    .flatMap(([path, { version }]) => (path.includes("node_modules/") ? `${path}@${version}` : []))
    .join();
}

function readRecord(path: string): Stored | undefined {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    // A record that is damaged, or has just been replaced, is measured again.
    return undefined;
  }
}
