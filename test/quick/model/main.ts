/** `npm run long -- model`: runs the model test with one seed after another, and shrinks the first failure. */

import { type Plan, print, runWithPlan } from "../simulation/seed-plan.ts";
import { runSeed } from "./run.ts";
import { Tally } from "./tally.ts";

/** Fewer runs may miss a way or a reason by chance. */
const RUNS_TO_REACH_ALL = 100;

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

await runWithPlan("model", main);
