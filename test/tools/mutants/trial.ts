/**
 * Finds out which faults the quick tests notice. Test files run nearest first, with all open faults at once, so the
 * survivors together cost one pass over their files. When a file fails, it runs without any fault and then with fewer of
 * them. Only a failure in which a single fault was hit is a verdict.
 */

import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import type { Coverage } from "../coverage/coverage.ts";
import type { Measured } from "../coverage/measured.ts";
import type { Fault } from "./faults.ts";
import type { Failure, Plan } from "./test-run.ts";

export interface Verdict {
  readonly fault: Fault;
  /** `undecided`: no test noticed the fault, but one that may reach it fails without it, or has not run. */
  readonly result: "killed" | "hangs" | "survived" | "not reached" | "undecided";
  readonly why: string;
  /** The test files that may reach the fault and lie beyond `maxFiles`, nearest first. */
  readonly beyond: readonly string[];
}

export interface Surroundings {
  readonly tests: readonly string[];
  /** Each fault gets at most this many test files. */
  readonly maxFiles: number;
  readonly coverage: Pick<Coverage, "mayReach" | "longestSeconds" | "cost" | "add">;
  run(plan: Plan): Promise<Failure | undefined>;
  onVerdict(verdict: Verdict): void;
  onProgress(left: { readonly faults: number; readonly files: number }): void;
}

interface Case {
  /** The test files that may reach the fault and have not run with it. */
  readonly pending: Set<string>;
  readonly passed: string[];
  readonly broken: string[];
  readonly beyond: readonly string[];
}

/** Longer than vitest's own limit for a test. */
const PATIENCE_MS = 200_000;
/** A test file goes before a nearer one only if it is this many times cheaper for each step of distance. */
const STEP_FACTOR = 4;
/** A guess for a test file in the folder of a fault, until it is measured. */
const NEAR_TEST_SECONDS = 3;

export class Trial {
  readonly #around: Surroundings;
  readonly #open = new Map<Fault, Case>();
  /** The files that have run without a fault in this trial; undefined if one has failed. */
  readonly #baselines = new Map<string, Measured | undefined>();

  constructor(faults: readonly Fault[], around: Surroundings) {
    this.#around = around;
    for (const fault of faults) {
      const reaching = around.tests.filter((test) => around.coverage.mayReach(test, fault));
      const beyond = this.#ordered(reaching, (test) => distance(test, fault.file));
      const pending = new Set(beyond.splice(0, around.maxFiles));
      this.#open.set(fault, { pending, passed: [], broken: [], beyond });
    }
  }

  async run(): Promise<void> {
    // The tests beside the sources kill most faults, and one process for all their baselines is cheaper than one each.
    await this.#measure(this.#pending().filter((test) => this.#distance(test) === 0));
    for (let files = this.#pending(); files.length > 0; files = this.#pending()) {
      const faults = [...this.#open.keys()];
      const failure = await this.#runWith(faults, files);
      if (failure === undefined) {
        assert(this.#pending().length === 0, "a run without a failure has run all its files");
        return;
      }
      const wasMeasured = this.#baselines.has(failure.file);
      await this.#measure([failure.file]);
      const baseline = this.#baselines.get(failure.file);
      if (baseline === undefined) continue;
      // After other files, or under a guessed limit, the failure may have another cause.
      const isSure = failure.file === files[0] && (wasMeasured || failure.kind !== "hang");
      const suspects = faults.filter((fault) => isHit(fault, baseline));
      if (await this.#blame(failure, suspects, isSure)) continue;
      // The suspects with which the file has passed no longer wait for it.
      for (const [fault, { pending, broken }] of this.#open) {
        if (pending.delete(failure.file) && suspects.includes(fault)) broken.push(`${failure.file}: ${failure.what}`);
      }
    }
  }

  /** Closes the case of a suspect that makes the file fail alone. Returns false if there is none. */
  async #blame(failure: Failure, suspects: readonly Fault[], isSure: boolean): Promise<boolean> {
    const moment = ({ file, probe }: Fault): number => failure.hits.indexOf(`${file} ${probe}`);
    const [latest, ...earlier] = suspects.filter((one) => moment(one) >= 0).sort((a, b) => moment(b) - moment(a));
    if (latest !== undefined && earlier.length === 0 && isSure) {
      this.#close(latest, failure.kind === "hang" ? "hangs" : "killed", `${failure.file}: ${failure.what}`);
      return true;
    }
    // The fault that was hit last before the failure is its likeliest cause.
    const likeliest = latest ?? suspects[0];
    if (likeliest === undefined || (suspects.length === 1 && isSure)) return false;
    for (const group of [[likeliest], suspects.filter((fault) => fault !== likeliest)]) {
      const again = group.length === 0 ? undefined : await this.#runWith(group, [failure.file]);
      if (again !== undefined && (await this.#blame(again, group, true))) return true;
    }
    return false;
  }

  /** Runs those of `files` without a fault that have not run so yet. */
  async #measure(files: readonly string[]): Promise<void> {
    for (;;) {
      const left = files.filter((file) => !this.#baselines.has(file));
      if (left.length === 0) return;
      const failure = await this.#runWith([], left);
      if (failure === undefined) return;
      this.#baselines.set(failure.file, undefined);
      for (const { pending, broken } of this.#open.values()) {
        if (pending.delete(failure.file)) broken.push(`${failure.file}: ${failure.what}`);
      }
    }
  }

  #runWith(faults: readonly Fault[], files: readonly string[]): Promise<Failure | undefined> {
    const { coverage } = this.#around;
    const limitMs = (file: string | undefined): number => {
      if (file === undefined || faults.length === 0) return PATIENCE_MS;
      const seconds = coverage.longestSeconds(file) ?? (this.#distance(file) <= 1 ? NEAR_TEST_SECONDS : undefined);
      return seconds === undefined ? PATIENCE_MS : Math.min(PATIENCE_MS, 20_000 + 5000 * seconds);
    };
    const onPassed = (file: string, measured: Measured): void => {
      const isClean = !faults.some((fault) => isHit(fault, measured));
      if (isClean) coverage.add(file, measured);
      if (faults.length === 0) this.#baselines.set(file, measured);
      for (const [fault, { pending, passed }] of this.#open) {
        const isActive = faults.includes(fault);
        if (!isHit(fault, measured)) {
          if (isClean || isActive) pending.delete(file);
        } else if (isActive && pending.delete(file)) {
          passed.push(file);
        }
      }
      const left = new Set([...this.#open.values()].flatMap(({ pending }) => [...pending]));
      this.#around.onProgress({ faults: this.#open.size, files: left.size });
    };
    return this.#around.run({ files, faults, limitMs, onPassed });
  }

  /** Closes the cases without a pending file, and returns the pending files of the others in their order. */
  #pending(): string[] {
    for (const [fault, { pending, passed, broken, beyond }] of this.#open) {
      if (pending.size > 0) continue;
      const others = passed.length > 1 ? ` and ${passed.length - 1} more` : "";
      const reached = passed.length > 0 ? `reached by ${passed[0]}${others}` : "not reached by the nearest test files";
      if (broken.length > 0) this.#close(fault, "undecided", `fails without a fault: ${broken.join("; ")}`);
      else if (beyond.length > 0) this.#close(fault, "undecided", `${reached}; ${beyond.length} more may reach it`);
      else if (passed.length > 0) this.#close(fault, "survived", reached);
      else this.#close(fault, "not reached", "no quick test executes it in its own process");
    }
    const files = new Set([...this.#open.values()].flatMap(({ pending }) => [...pending]));
    return this.#ordered([...files], (file) => this.#distance(file));
  }

  #ordered(files: readonly string[], distanceOf: (file: string) => number): string[] {
    return files
      .map((file) => ({ file, rank: this.#around.coverage.cost(file) * STEP_FACTOR ** distanceOf(file) }))
      .sort((a, b) => a.rank - b.rank || (a.file < b.file ? -1 : 1))
      .map(({ file }) => file);
  }

  #distance(test: string): number {
    const cases = [...this.#open].filter(([, { pending }]) => pending.has(test));
    return Math.min(...cases.map(([{ file }]) => distance(test, file)));
  }

  #close(fault: Fault, result: Verdict["result"], why: string): void {
    const beyond = this.#open.get(fault)?.beyond ?? [];
    this.#open.delete(fault);
    this.#around.onVerdict({ fault, result, why, beyond });
  }
}

function isHit({ file, probe }: Fault, { hits }: Measured): boolean {
  return hits.has(`${file} ${probe}`);
}

/** From 0 for the source's own test, over its folder, a path with a word of its path, and its package, to 4. */
function distance(test: string, source: string): number {
  if (dirname(test) === dirname(source)) return basename(test, ".test.ts") === basename(source, ".ts") ? 0 : 1;
  const [, owner = "", , ...rest] = source.replace(/\.tsx?$/, "").split("/");
  const isSamePackage = test.split("/")[1] === owner;
  const words = [...(isSamePackage ? [] : [owner]), ...rest].flatMap((name) => name.split("-"));
  if (words.some((word) => word.length > 4 && test.includes(word))) return 2;
  return isSamePackage ? 3 : 4;
}
