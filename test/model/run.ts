/** One run of the model test: a seed chooses the namespaces and the steps, and a failure is shrunk to few steps. */

import { asError } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import fc from "fast-check";
import type { Layout } from "./rules/state.ts";
import { Cluster } from "./server/cluster.ts";
import { ALL_STEPS } from "./steps/all-steps.ts";
import { setUp } from "./steps/set-up.ts";
import type { Step } from "./steps/step.ts";
import type { Tally } from "./tally.ts";
import { Violation } from "./violation.ts";
import { World } from "./world.ts";

const MAX_STEPS = 300;
const STEP_MS = 10;
const PATIENCE_MS = 60_000;
/** After this time the smallest failure so far is reported. */
const SHRINKING_MS = 300_000;
/** The chance of each kind of withdrawal to be part of a run. */
const WITHDRAWAL_PERCENT = 50;

const LAYOUTS: readonly Layout[] = [
  { home: "", place: "" },
  { home: "team/", place: "team/" },
  { home: "team/app/", place: "team/app/" },
  { home: "team/", place: "team/app/" },
  { home: "", place: "team/" },
  { home: "", place: "team/app/" },
];

export interface RunOptions {
  readonly tally: Tally;
  /** False reports a failure at once, with all its steps. */
  readonly shrinks: boolean;
}

/** Returns the report of a failure, or undefined if the run has passed. */
export async function runSeed(seed: number, { tally, shrinks }: RunOptions): Promise<string | undefined> {
  const random = new SeededRandom(seed);
  const kinds = ALL_STEPS.filter(({ withdraws }) => !withdraws || random.chance(WITHDRAWAL_PERCENT));
  const commands = fc.commands([fc.oneof(...kinds).map(commandOf)], { maxCommands: MAX_STEPS, size: "max" });
  let report: string | undefined;
  const property = fc.asyncProperty(fc.constantFrom(...LAYOUTS), commands, async (layout, steps) => {
    const world = new World(await Cluster.start(), layout, tally);
    const done: string[] = [];
    try {
      await setUp(world);
      await fc.asyncModelRun(() => ({ model: world, real: done }), steps);
    } catch (error) {
      report = reportOf({ seed, layout, done, error: asError(error) });
      throw error;
    } finally {
      await world.close();
    }
  });
  const { failed, errorInstance } = await fc.check(property, {
    seed,
    numRuns: 1,
    unbiased: true,
    endOnFailure: !shrinks,
    skipAllAfterTimeLimit: SHRINKING_MS,
  });
  // The last run that failed is the smallest.
  return failed ? (report ?? `seed ${seed}: ${String(errorInstance)}`) : undefined;
}

/** `done` collects the steps that have run. */
function commandOf(step: Step): fc.AsyncCommand<World, string[]> {
  return {
    check: (world) => step.applies(world as World),
    async run(world, done) {
      done.push(step.text);
      world.tally.steps++;
      world.advance(STEP_MS);
      await withinPatience(Promise.resolve(step.run(world)).then(() => world.judge()));
    },
    toString: () => step.text,
  };
}

/** Virtual time stands still during a step, so a step that waits for a timer would hang without a report. */
function withinPatience(step: Promise<void>): Promise<void> {
  const { promise, reject } = Promise.withResolvers<void>();
  const timer = setTimeout(() => reject(new Violation("the last step does not end")), PATIENCE_MS);
  return Promise.race([step, promise]).finally(() => clearTimeout(timer));
}

interface Failure {
  readonly seed: number;
  readonly layout: Layout;
  readonly done: readonly string[];
  readonly error: Error;
}

function reportOf({ seed, layout, done, error }: Failure): string {
  return [
    `seed ${seed}: ${error instanceof Violation ? error.message : error.stack}`,
    `with users in "${layout.home}" and secrets in "${layout.place}", after these steps:`,
    ...done.map((text) => `  ${text}`),
    `repeat and shrink it with: npm run model -- --seed ${seed} --runs 1`,
  ].join("\n");
}
