/** The detectors of mutants: commands that run in a child process which loads the mutant. */

import { spawnSync } from "node:child_process";
import { ROOT, RunError } from "../repository.ts";
import { FAULTS_VARIABLE, MUTANT_VARIABLE, type Mutant, type SimulationName } from "./mutant.ts";
import { runTests } from "./test-run.ts";

/** A detector's result: it noticed something, nothing, or ran out of time. */
interface Verdict {
  readonly noticed: boolean;
  readonly timedOut: boolean;
  /** What it noticed, in one line. */
  readonly what: string;
}

export interface Detector {
  readonly name: string;
  readonly kind: "transcripts" | "tests" | "simulation";
  run(mutant: Mutant | undefined, limitMs: number): Promise<Verdict>;
}

const NODE = [process.execPath, "--conditions=source", "--import", `${ROOT}/test/tools/mutants/load-hook.ts`];

const SIMULATION_NOTICED = 3;

/** The detectors of a mutant, cheapest first. */
export function detectorsOf(mutant: Mutant): readonly Detector[] {
  return detectorsFor([mutant]);
}

/** The detectors of all `mutants` together. Tests run as one. */
export function detectorsFor(mutants: readonly Mutant[]): readonly Detector[] {
  const detectors: Detector[] = mutants.some(({ file }) => packageOf(file) === "raft") ? [transcripts()] : [];
  detectors.push(unitTests([...new Set(mutants.flatMap(testFiltersOf))]));
  for (const name of new Set(mutants.map(({ simulation }) => simulation))) {
    if (name !== undefined) detectors.push(simulator(name));
  }
  return detectors;
}

/** Returns the beginnings of the paths of the test files that should notice the mutant. */
export function testFiltersOf({ file, tests = [""] }: Mutant): readonly string[] {
  return tests.map((one) => (one.endsWith(".test.ts") ? one : `${file.split("/", 2).join("/")}/src/${one}`));
}

function packageOf(file: string): string {
  return file.split("/")[1] ?? "";
}

function transcripts(): Detector {
  return detector("transcripts", "transcripts", [...NODE, `${ROOT}/test/quick/raft/raft.ts`], ({ status, output }) => {
    const failed = /^directives: \d+ passed, (\d+) failed$/m.exec(output)?.[1];
    if (status === 0 && failed === "0") return undefined;
    if (failed === undefined || failed === "0") return "broken";
    return { what: /^FAIL (?:.*\/)?(\S+\.txt)/m.exec(output)?.[1] ?? "a transcript" };
  });
}

function unitTests(files: readonly string[]): Detector {
  const run = async (mutant: Mutant | undefined, limitMs: number): Promise<Verdict> => {
    const endMs = performance.now() + limitMs;
    const failure = await runTests({
      files,
      mutant: mutant?.name,
      limitMs: () => Math.max(1, endMs - performance.now()),
    });
    if (failure?.kind === "error") throw broken("tests", mutant, `${failure.file}: ${failure.what}`);
    const noticed = failure?.kind === "test";
    return { noticed, timedOut: failure?.kind === "hang", what: noticed ? failure.what : "" };
  };
  return { name: "tests", kind: "tests", run };
}

function simulator(name: SimulationName): Detector {
  const command = [...NODE, `${ROOT}/test/tools/mutants/simulate.ts`, name];
  return detector(`simulation of ${name}`, "simulation", command, ({ status, output }) => {
    if (status === 0) return undefined;
    return status === SIMULATION_NOTICED ? { what: output.trim() } : "broken";
  });
}

interface Ended {
  readonly status: number | null;
  readonly output: string;
}

function detector(
  name: string,
  kind: Detector["kind"],
  command: readonly string[],
  read: (ended: Ended) => { readonly what: string } | "broken" | undefined,
): Detector {
  const run = async (mutant: Mutant | undefined, limitMs: number): Promise<Verdict> => {
    const { STRONGROOM_SEED: _, [FAULTS_VARIABLE]: _faults, ...env } = process.env;
    const [program = "", ...args] = command;
    const ended = spawnSync(program, args, {
      cwd: ROOT,
      encoding: "utf8",
      maxBuffer: 1 << 28,
      timeout: Math.max(1, Math.floor(limitMs)),
      killSignal: "SIGKILL",
      env: { ...env, NO_COLOR: "1", ...(mutant === undefined ? {} : { [MUTANT_VARIABLE]: mutant.name }) },
    });
    const output = `${ended.stdout}${ended.stderr}`;
    if (ended.signal === "SIGKILL") return { noticed: false, timedOut: true, what: "" };
    const found = read({ status: ended.status, output });
    if (found === "broken") throw broken(name, mutant, output);
    return { noticed: found !== undefined, timedOut: false, what: found?.what ?? "" };
  };
  return { name, kind, run };
}

/** The error for a detector that neither passed nor failed properly: the mutant does not load, or the run has a bug. */
function broken(name: string, mutant: Mutant | undefined, output: string): RunError {
  return new RunError(`${name} broke${mutant === undefined ? "" : ` on mutant ${mutant.name}`}:\n${output}`);
}
