/** One run of the model test: a seed chooses the namespaces and the steps, and a failure is shrunk to few steps. */

import { asError } from "@strongroom/runtime";
import fc from "fast-check";
import type { Layout } from "./rules/state.ts";
import { Cluster } from "./server/cluster.ts";
import { mixOf } from "./steps/mix.ts";
import { setUp } from "./steps/set-up.ts";
import { SHARING_STEPS } from "./steps/sharing.ts";
import type { Step } from "./steps/step.ts";
import type { Tally } from "./tally.ts";
import { Violation } from "./violation.ts";
import { World } from "./world.ts";

const MAX_STEPS = 150;
/** Many steps do not apply, and a list has a random length. With several lists, nearly every run has all of its steps. */
const LISTS = 5;
const STEPS_OF_A_LIST = 200;
const STEP_MS = 10;
const PATIENCE_MS = 60_000;
/** After this time the smallest failure so far is reported. */
const SHRINKING_MS = 300_000;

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
  const mix = mixOf(seed);
  const command = fc.oneof(...mix.kinds).map(commandOf);
  const lists = Array.from({ length: LISTS }, () =>
    fc.commands([command], { maxCommands: STEPS_OF_A_LIST, size: "max" }),
  );
  let report: string | undefined;
  // A share and its holder belong to one namespace.
  const layouts = LAYOUTS.filter(({ home, place }) => home === place || !mix.theme.includes(SHARING_STEPS));
  const property = fc.asyncProperty(fc.constantFrom(...layouts), fc.tuple(...lists), async (layout, drawn) => {
    const world = new World(await Cluster.start(), layout, tally);
    const done: string[] = [];
    try {
      await setUp(world, mix);
      for (const steps of drawn) await fc.asyncModelRun(() => ({ model: world, real: done }), steps);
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
    check: (world) => world.steps < MAX_STEPS && step.applies(world as World),
    async run(world, done) {
      done.push(step.text);
      world.steps++;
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
    `repeat and shrink it with: npm run long -- model --seed ${seed} --runs 1`,
  ].join("\n");
}
