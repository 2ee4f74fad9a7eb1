import type { Reporter, TestModule, TestSuite } from "vitest/node";
import { cpuSeconds } from "./cpu-time.ts";
import { skippedOn } from "./suites.ts";

const SLOWEST_FILES = 10;
/** A package, an app or an area below `test/`. */
const FOLDER = /^(?:test\/[^/]+\/[^/]+|(?:apps|packages)\/[^/]+|[^/]+)(?=\/)/;

type Outcome = "passed" | "failed" | "skipped";

/**
 * Ends a run with the time of each folder, its slowest files, its CPU time, its failed files and one plain line,
 * `tests: N passed, N failed, N skipped`.
 */
export default class ClosingLineReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[]): void {
    if (modules.length > 1) process.stdout.write(times(modules));
    if (process.platform === "linux") {
      const [cpu, clock] = [cpuSeconds(), process.uptime()].map(Math.round);
      process.stdout.write(`time: ${cpu} s of CPU with all child processes, ${clock} s on the clock\n`);
    }
    const skipped = process.env["TEST_SUITE"] === "quick" ? skippedOn(process.platform).length : 0;
    if (skipped > 0)
      process.stdout.write(`skipped: ${skipped} files that need Linux, for its servers, processes or files\n`);
    const command = process.env["TEST_SUITE"] === "services" ? "npm run test:services --" : "npx vitest run";
    for (const module of modules)
      if (!module.ok()) process.stdout.write(`repeat: ${command} ${module.relativeModuleId}\n`);
    const count = { passed: 0, failed: unhandledErrors.length, skipped: 0 };
    for (const outcome of modules.flatMap((module) => outcomes(module, false))) count[outcome] += 1;
    process.stdout.write(`tests: ${count.passed} passed, ${count.failed} failed, ${count.skipped} skipped\n`);
  }
}

/**
 * Lists the outcome of each test of a suite. Vitest reports the tests behind a failed `beforeAll` as skipped, but here they
 * have failed. A suite whose error stopped no test, as in an import or an `afterAll`, adds one failure.
 */
function outcomes(suite: TestModule | TestSuite, hasBrokenParent: boolean): Outcome[] {
  const isBroken = suite.errors().length > 0;
  const found = [...suite.children].flatMap((child): Outcome[] => {
    if (child.type === "suite") return outcomes(child, hasBrokenParent || isBroken);
    const { state } = child.result();
    if (state === "passed" || state === "failed") return [state];
    return [hasBrokenParent || isBroken || state === "pending" ? "failed" : "skipped"];
  });
  return isBroken && !found.includes("failed") ? [...found, "failed"] : found;
}

function times(modules: readonly TestModule[]): string {
  const folders = slowestFirst(modules, (file) => FOLDER.exec(file)?.[0] ?? ".");
  const files = slowestFirst(modules, (file) => file).slice(0, SLOWEST_FILES);
  return `folders:\n${folders.join("")}slowest files:\n${files.join("")}`;
}

/** Returns a line for each group of files, with the time for which they have kept a worker. */
function slowestFirst(modules: readonly TestModule[], groupOf: (file: string) => string): string[] {
  const groups = new Map<string, number>();
  for (const module of modules) {
    const { collectDuration, duration } = module.diagnostic();
    const group = groupOf(module.relativeModuleId);
    groups.set(group, (groups.get(group) ?? 0) + (collectDuration + duration) / 1000);
  }
  return [...groups]
    .sort(([, a], [, b]) => b - a)
    .map(([group, seconds]) => `${seconds.toFixed(1).padStart(7)} s  ${group}\n`);
}
