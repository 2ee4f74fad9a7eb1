/** `npm run long -- team`: runs the model of a team's secrets with one seed after another, and shrinks the first failure. */

import { parseArgs } from "node:util";
import { asError } from "@strongroom/runtime";
import { KINDS, runSeed } from "./run.ts";
import { Tally } from "./tally.ts";

const USAGE = `usage: npm run long -- team [--runs N] [--seed S]
  --runs N  The number of sequences (default 10000).
  --seed S  The seed of the first one (default 1). Each further one takes the next number.`;

/** Fewer sequences may miss a kind of step by chance. */
const RUNS_TO_REACH_ALL = 200;

/** Throws an error for the user. */
function planOf(args: string[]): { readonly runs: number; readonly firstSeed: number } {
  const text = { type: "string" } as const;
  const { runs = "10000", seed = "1" } = parseArgs({ args, options: { runs: text, seed: text } }).values;
  if (!/^[1-9]\d*$/.test(runs)) throw new Error("--runs takes a whole number above 0");
  if (!/^\d{1,9}$/.test(seed)) throw new Error("--seed takes a whole number of at most nine digits");
  return { runs: Number(runs), firstSeed: Number(seed) };
}

async function main({ runs, firstSeed }: ReturnType<typeof planOf>): Promise<number> {
  const tally = new Tally();
  for (let seed = firstSeed; seed < firstSeed + runs; seed++) {
    const failure = await runSeed(seed, { tally, shrinks: false });
    if (failure === undefined) continue;
    print(`${failure.split("\n", 1)[0]}\nshrinking`);
    print((await runSeed(seed, { tally, shrinks: true })) ?? `it has passed this time; at first:\n${failure}`);
    return 1;
  }
  const gaps = runs >= RUNS_TO_REACH_ALL ? tally.gaps(KINDS) : [];
  for (const line of [...tally.lines(KINDS), ...gaps]) print(line);
  print(`team: ${runs} sequences, ${tally.steps} steps, no violation`);
  return gaps.length > 0 ? 1 : 0;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

let plan: ReturnType<typeof planOf> | undefined;
try {
  plan = planOf(process.argv.slice(2));
} catch (error) {
  print(`${asError(error).message}\n${USAGE}`);
}
process.exitCode = plan === undefined ? 2 : await main(plan);
