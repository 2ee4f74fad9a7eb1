/** The options of a long run that tries one seed after another. */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { asError } from "@strongroom/runtime";

const OPTIONS = `[--minutes N | --runs N] [--seed S]
  --minutes N  Begins new runs for this long (default 1).
  --runs N     Makes this many runs instead.
  --seed S     The seed of the first run (default: a random one). Each further run takes the next number.`;

export interface Plan {
  readonly firstSeed: number;
  goesOn(runs: number): boolean;
}

/** Runs `main` with this process's arguments, and exits with its result. `name` is that of the long run. */
export async function runWithPlan(name: string, main: (plan: Plan) => Promise<number>): Promise<void> {
  let plan: Plan | undefined;
  try {
    plan = planOf(process.argv.slice(2));
  } catch (error) {
    print(`${asError(error).message}\nusage: npm run long -- ${name} ${OPTIONS}`);
  }
  process.exitCode = plan === undefined ? 2 : await main(plan);
}

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Throws an error for the user. */
function planOf(args: string[]): Plan {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ args, options: { minutes: text, runs: text, seed: text } });
  const { minutes = "1", runs, seed = String(randomInt(1_000_000_000)) } = values;
  if (!(Number(minutes) > 0)) throw new Error("--minutes takes a number above 0");
  if (runs !== undefined && !/^[1-9]\d*$/.test(runs)) throw new Error("--runs takes a whole number above 0");
  if (runs !== undefined && values.minutes !== undefined) throw new Error("give either --minutes or --runs");
  if (!/^\d{1,9}$/.test(seed)) throw new Error("--seed takes a whole number of at most nine digits");
  const endMs = performance.now() + Number(minutes) * 60_000;
  return {
    firstSeed: Number(seed),
    goesOn: (done) => (runs === undefined ? performance.now() < endMs : done < Number(runs)),
  };
}
