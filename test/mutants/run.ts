/**
 * `npm run mutants -- [--only NAME|PATH]…`: proves that the tests can fail. Each mutant is loaded in child processes and
 * runs against its detectors, cheapest first: transcripts, tests, a simulation. It is killed if one of them notices it;
 * a simulation that it names must also notice it alone. The run fails if a mutant survives or no longer fits the code,
 * or if a detector fails without a mutant.
 */

import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { DetectorBroken, detectorsFor, detectorsOf, ROOT } from "./detectors.ts";
import { editsOf, type Mutant, MutantMismatch, mutate } from "./mutant.ts";
import { MUTANTS } from "./mutants.ts";

const LIMIT_MS = 60_000;
/** Without a mutant all seeds pass and all tests run. */
const CONTENT_LIMIT_MS = 300_000;

interface Outcome {
  readonly mutant: Mutant;
  /** The detectors that noticed it, in order. */
  readonly killers: readonly string[];
  readonly missed: readonly string[];
}

function main(): number {
  const { values } = parseArgs({ options: { only: { type: "string", multiple: true } } });
  const only = values.only;
  const unknown = only?.find((name) => !MUTANTS.some((mutant) => isSelected(mutant, name)));
  if (unknown !== undefined) {
    print(`there is no mutant ${unknown}; there are: ${MUTANTS.map(({ name }) => name).join(" ")}`);
    return 2;
  }
  const chosen = MUTANTS.filter((mutant) => only?.some((name) => isSelected(mutant, name)) ?? true);
  for (const edit of chosen.flatMap(editsOf)) mutate(readFileSync(`${ROOT}/${edit.file}`, "utf8"), edit);
  if (!contentWithoutMutant(chosen)) return 1;
  const outcomes = chosen.map(examine);
  const survived = outcomes.filter(({ killers, missed }) => killers.length === 0 || missed.length > 0);
  const simulated = outcomes.filter(({ mutant, missed }) => mutant.simulation !== undefined && missed.length === 0);
  print(`${simulated.length} of them by a simulation alone: ${simulated.map(({ mutant }) => mutant.name).join(", ")}`);
  for (const { mutant, missed } of survived) {
    print(`survived: ${mutant.name}: ${mutant.breaks}${missed.length > 0 ? ` (not noticed by ${missed.join()})` : ""}`);
  }
  print(`mutants: ${outcomes.length - survived.length} killed, ${survived.length} survived`);
  return survived.length === 0 ? 0 : 1;
}

/** `--only` takes the name of a mutant, or a file or folder of sources. */
function isSelected({ name, file }: Mutant, given: string): boolean {
  return name === given || `${file}/`.startsWith(given.endsWith("/") ? given : `${given}/`);
}

/** A detector that fails without a mutant proves nothing. */
function contentWithoutMutant(chosen: readonly Mutant[]): boolean {
  for (const detector of detectorsFor(chosen)) {
    const verdict = detector.run(undefined, CONTENT_LIMIT_MS);
    if (!verdict.noticed && !verdict.timedOut) continue;
    print(`${detector.name} is not content without a mutant: ${verdict.timedOut ? "too slow" : verdict.what}`);
    return false;
  }
  return true;
}

function examine(mutant: Mutant): Outcome {
  const start = performance.now();
  const killers: string[] = [];
  const missed: string[] = [];
  const told: string[] = [];
  for (const detector of detectorsOf(mutant)) {
    const required = detector.kind === "simulation" && mutant.simulation !== undefined;
    if (killers.length > 0 && !required) continue;
    const began = performance.now();
    const verdict = detector.run(mutant, LIMIT_MS - (began - start));
    if (verdict.noticed) {
      killers.push(detector.name);
      told.push(`${detector.name} ${((performance.now() - began) / 1000).toFixed(1)} s (${verdict.what})`);
    } else if (required) {
      missed.push(`${detector.name}${verdict.timedOut ? ", which took too long" : ""}`);
    }
  }
  print(`${killers.length > 0 && missed.length === 0 ? "killed  " : "SURVIVED"} ${mutant.name}: ${told.join("; ")}`);
  return { mutant, killers, missed };
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

try {
  process.exitCode = main();
} catch (error) {
  const misused = error instanceof TypeError && "code" in error && String(error.code).startsWith("ERR_PARSE_ARGS");
  if (!misused && !(error instanceof DetectorBroken) && !(error instanceof MutantMismatch)) throw error;
  print(error.message);
  process.exitCode = misused ? 2 : 1;
}
