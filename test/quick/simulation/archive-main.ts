/** `npm run long -- restores`: plays the random scenes of an archive, and counts their events and answers. */
import { asError } from "@strongroom/runtime";
import { EVENTS } from "./archive-events.ts";
import { ArchiveScene, randomScript } from "./archive-scene.ts";
import { type Plan, print, runWithPlan } from "./seed-plan.ts";
import { Tally } from "./tally.ts";

/** Fewer runs may miss an event or an answer by chance. */
const RUNS_TO_REACH_ALL = 50;
const NEEDED_MARKS = [
  "owed and restored",
  "default timeline",
  "divergence",
  "returned voters",
  "claim kept by a healthy store",
  "claim kept by a damaged store",
  "damaged store: restored",
];

async function main(plan: Plan): Promise<number> {
  const tally = new Tally();
  let [runs, failures] = [0, 0];
  print(`first seed: ${plan.firstSeed}`);
  for (; plan.goesOn(runs); runs++) {
    await new ArchiveScene(plan.firstSeed + runs, randomScript, tally).play().catch((error: unknown) => {
      failures++;
      print(asError(error).message);
    });
  }
  const sorted = (counted: Tally["marks"]) => [...counted].sort(([a], [b]) => a.localeCompare(b));
  const counts = new Map([...sorted(tally.faults), ...sorted(tally.marks)]);
  for (const [what, count] of counts) print(`${String(count).padStart(8)} ${what}`);
  const missed = [...Object.keys(EVENTS), ...NEEDED_MARKS].filter((what) => !counts.has(what));
  for (const what of missed) print(`never reached: ${what}`);
  print(`restores: ${runs} runs, ${failures} failed`);
  return failures > 0 || (runs >= RUNS_TO_REACH_ALL && missed.length > 0) ? 1 : 0;
}

await runWithPlan("restores", main);
