/** Tries drawn faults against the compiler and the quick tests, and prints the verdicts. */

import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { Coverage } from "../coverage/coverage.ts";
import { CACHE, ROOT, RunError, testsOf, textOf, writeAtomically } from "../repository.ts";
import { type Fault, nameOf } from "./faults.ts";
import { runTests } from "./test-run.ts";
import { Trial, type Verdict } from "./trial.ts";
import { TypeCheck } from "./type-check.ts";

const PROGRESS_MS = 30_000;
const BEYOND_FILE = `${CACHE}/beyond-limit.txt`;

/** Tries the first `count` of `candidates` that compile. Returns whether the tests have noticed them all. */
export async function tryFaults(
  candidates: readonly Fault[],
  { count, maxFiles }: { readonly count: number; readonly maxFiles: number },
  print: (line: string) => void,
): Promise<boolean> {
  const { faults, refused } = compiling(candidates, count, print);
  const verdicts: Verdict[] = [];
  let lastLineMs = performance.now();
  await new Trial(faults, {
    tests: testsOf("quick"),
    maxFiles,
    coverage: new Coverage(),
    async run(plan) {
      const failure = await runTests(plan);
      // An edit renumbers the probes of its file.
      const edited = faults.find(({ file }) => readFileSync(`${ROOT}/${file}`, "utf8") !== textOf(file));
      if (edited !== undefined) throw new RunError(`${edited.file} has changed during the run; start it again`);
      return failure;
    },
    onVerdict(verdict) {
      verdicts.push(verdict);
      print(`[${verdicts.length}/${faults.length}] ${describe(verdict)}`);
    },
    onProgress(left) {
      if (performance.now() - lastLineMs < PROGRESS_MS) return;
      lastLineMs = performance.now();
      print(`open faults: ${left.faults}; test files to run: at most ${left.files}`);
    },
  }).run();
  const missed = verdicts.filter(({ result }) => result !== "killed" && result !== "hangs");
  if (missed[0] !== undefined) {
    print(`\nNo test has noticed these:\n${missed.map(describe).join("\n")}`);
    print(`\nTo run one again: npm run long -- mutants --only ${nameOf(missed[0].fault)}`);
  }
  const beyond = missed.flatMap(({ fault, beyond: tests }) => tests.map((test) => `${nameOf(fault)} ${test}\n`));
  writeAtomically(BEYOND_FILE, beyond.join(""));
  if (beyond.length > 0) {
    print(`The limit for each fault was --files ${maxFiles}. To run the other test files too, add --files all.`);
    print(`${relative(ROOT, BEYOND_FILE)} lists them, nearest first.`);
  }
  const number = (result: Verdict["result"]): number => verdicts.filter((one) => one.result === result).length;
  print(
    `mutants: ${faults.length} tried, ${number("killed")} killed, ${number("hangs")} hang, ` +
      `${number("survived")} survived, ${number("not reached")} not reached, ${number("undecided")} undecided; ` +
      `${refused} more did not compile`,
  );
  return missed.length === 0;
}

function compiling(
  candidates: readonly Fault[],
  count: number,
  print: (line: string) => void,
): { faults: Fault[]; refused: number } {
  using types = new TypeCheck();
  const faults: Fault[] = [];
  let refused = 0;
  for (const fault of candidates) {
    if (faults.length === count) break;
    const error = types.errorOf(fault);
    if (error === undefined) faults.push(fault);
    else refused++;
    print(`${error === undefined ? "drawn" : "does not compile"}: ${nameOf(fault)}${error ? `\n    ${error}` : ""}`);
  }
  return { faults, refused };
}

function describe({ fault, result, why }: Verdict): string {
  return `${result}: ${nameOf(fault)}\n    ${fault.change}\n    ${why}`;
}
