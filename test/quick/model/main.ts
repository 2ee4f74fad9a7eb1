/** `npm run long -- model`: runs the model test with one seed after another, and shrinks the first failure. */

import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { asError } from "@strongroom/runtime";
import { runSeed } from "./run.ts";
import { Tally } from "./tally.ts";

const USAGE = `usage: npm run long -- model [--minutes N | --runs N] [--seed S]
  --minutes N  Begins new runs for this long (default 1).
  --runs N     Makes this many runs instead.
  --seed S     The seed of the first run (default: a random one). Each further run takes the next number.`;

/** Fewer runs may miss a way or a reason by chance. */
const RUNS_TO_REACH_ALL = 100;

interface Plan {
  readonly firstSeed: number;
  goesOn(runs: number): boolean;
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

async function main(plan: Plan): Promise<number> {
  const tally = new Tally();
  let runs = 0;
  print(`first seed: ${plan.firstSeed}`);
  for (; plan.goesOn(runs); runs++) {
    const seed = plan.firstSeed + runs;
    const failure = await runSeed(seed, { tally, shrinks: false });
    if (failure === undefined) continue;
    print(`${failure.split("\n", 1)[0]}\nshrinking, for at most five minutes`);
    print((await runSeed(seed, { tally, shrinks: true })) ?? `it has passed this time; at first:\n${failure}`);
    return 1;
  }
  const gaps = tally.gaps();
  for (const line of [...tally.lines(), ...gaps]) print(line);
  print(`model: ${runs} runs, ${tally.steps} steps, no violation`);
  return runs >= RUNS_TO_REACH_ALL && gaps.length > 0 ? 1 : 0;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

let plan: Plan | undefined;
try {
  plan = planOf(process.argv.slice(2));
} catch (error) {
  print(`${asError(error).message}\n${USAGE}`);
}
process.exitCode = plan === undefined ? 2 : await main(plan);
