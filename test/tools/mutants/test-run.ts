/** Runs test files in a child process, with a chosen mutant or with drawn faults, until the first failure. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hitsOf, type Measured } from "../coverage/measured.ts";
import { ROOT, RunError } from "../repository.ts";
import type { Fault } from "./faults.ts";
import { FAULTS_VARIABLE, MUTANT_VARIABLE } from "./mutant.ts";
import type { Report } from "./reporter.ts";

export interface Plan {
  /** Test files in their order; for a chosen mutant, any filters of vitest. */
  readonly files: readonly string[];
  /** The name of a chosen mutant. */
  readonly mutant?: string | undefined;
  readonly faults?: readonly Fault[];
  /** How long the run may go on in `file` without ending a test. Before the first test `file` is undefined. */
  limitMs(file: string | undefined): number;
  readonly onPassed?: (file: string, measured: Measured) => void;
}

export interface Failure {
  readonly file: string;
  /** `error` is a failure outside the tests: of an import, a hook or the process. */
  readonly kind: "test" | "error" | "hang";
  readonly what: string;
  /** The probes that were hit until the failure, in the order of their first hits. */
  readonly hits: readonly string[];
}

/** Returns the first failure, or undefined if all files have passed. */
export async function runTests(plan: Plan): Promise<Failure | undefined> {
  // Tests that are killed leave their temporary files here.
  const directory = mkdtempSync(join(tmpdir(), "mutant-"));
  const { STRONGROOM_SEED: _, [MUTANT_VARIABLE]: _mutant, [FAULTS_VARIABLE]: _faults, ...inherited } = process.env;
  const env = {
    ...inherited,
    NO_COLOR: "1",
    TMPDIR: directory,
    STRONGROOM_JOURNALS: directory,
    [MUTANT_VARIABLE]: plan.mutant,
    [FAULTS_VARIABLE]: plan.faults && JSON.stringify(plan.faults.map(({ file, probe }) => [file, probe])),
  };
  const command = [
    "node_modules/vitest/vitest.mjs",
    "run",
    "--config",
    "test/tools/mutants/vitest.config.ts",
    ...plan.files,
  ];
  // Vitest leads a process group of its own, so that one signal also ends a worker that spins.
  const child = spawn(process.execPath, command, {
    cwd: ROOT,
    env,
    detached: true,
    stdio: ["ignore", "ignore", "pipe", "ipc"],
  });
  let failure: Omit<Failure, "hits"> | undefined;
  const passed = new Set<string>();
  const current = (): string => plan.files.find((file) => !passed.has(file)) ?? plan.files.at(-1) ?? "";
  let output = "";
  let hasReported = false;
  // Vitest's own option `bail` would still import all the remaining files.
  const fail = (first: Omit<Failure, "hits">): void => {
    failure ??= first;
    endGroup(child.pid);
  };
  const hang = (): void => fail({ file: current(), kind: "hang", what: "no test ends" });
  let timer = setTimeout(hang, plan.limitMs(undefined));
  child.stderr?.on("data", (chunk) => {
    output = `${output}${chunk}`.slice(-4000);
  });
  child.on("message", (message) => {
    const report = message as Report;
    if (failure !== undefined) return;
    hasReported = true;
    if (report.type === "failed") {
      const what = report.what.split("\n", 1).join("");
      fail({ file: report.file ?? current(), kind: report.isTest ? "test" : "error", what });
    } else if (report.type === "passed") {
      passed.add(report.file);
      plan.onPassed?.(report.file, { ...report, hits: hitsOf(directory, report.file) });
    }
    clearTimeout(timer);
    timer = setTimeout(hang, plan.limitMs(current()));
  });
  child.on("exit", () => endGroup(child.pid));
  try {
    const [[status]] = await Promise.all([once(child, "exit"), once(child, "disconnect")]);
    if (failure === undefined && !hasReported) throw new RunError(`vitest did not run ${current()}:\n${output}`);
    if (status !== 0) failure ??= { file: current(), kind: "error", what: "vitest has ended without a result" };
    return failure && { ...failure, hits: [...hitsOf(directory, failure.file)] };
  } finally {
    clearTimeout(timer);
    child.stderr?.destroy();
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

function endGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, "SIGKILL");
  } catch {
    // The group has ended already.
  }
}
