/** One sequence of the model of a team's secrets: a seed chooses its steps, and a failure is shrunk to few of them. */

import { asError } from "@strongroom/runtime";
import fc from "fast-check";
import { Violation } from "../model/violation.ts";
import { Judge } from "./invariants.ts";
import { Server } from "./server.ts";
import { GROUP_STEPS } from "./steps/groups.ts";
import { approve, leave, PEOPLE_STEPS } from "./steps/people.ts";
import { PROMOTION_STEP } from "./steps/promotions.ts";
import { PROPOSAL_STEPS } from "./steps/proposals.ts";
import { REVERT_STEP } from "./steps/reverts.ts";
import type { Step, StepKind } from "./steps/step.ts";
import { TRANSFER_STEPS, waitForSchedules } from "./steps/transfers.ts";
import { VALUE_STEPS } from "./steps/values.ts";
import type { Tally } from "./tally.ts";
import { Team } from "./team.ts";

export const KINDS: readonly StepKind[] = [
  ...VALUE_STEPS,
  ...TRANSFER_STEPS,
  PROMOTION_STEP,
  REVERT_STEP,
  ...PROPOSAL_STEPS,
  ...PEOPLE_STEPS,
  ...GROUP_STEPS,
];

const STEPS_MAX = 24;
/** Steps follow each other after more time than the clocks of two nodes may differ, or at once. */
const PAUSE_MS = fc.constantFrom(5000, 5000, 5000, 10);
/** They bring to light what the steps have left behind. */
const LAST_STEPS: readonly Step[] = [
  { kind: "approve", run: (team) => approve(team, 0) },
  { kind: "leave", run: (team) => (team.ledger.known.ann.size > 0 ? leave(team, "ann") : Promise.resolve("skipped")) },
  { kind: "wait for the schedules", run: waitForSchedules },
];

export interface RunOptions {
  readonly tally: Tally;
  /** False reports a failure at once, with all its steps. */
  readonly shrinks: boolean;
}

/** Returns the report of a failure, or undefined if the sequence has passed. */
export async function runSeed(seed: number, { tally, shrinks }: RunOptions): Promise<string | undefined> {
  const steps = fc.array(fc.oneof(...kindsOf(seed)), { maxLength: STEPS_MAX, size: "max" });
  let report: string | undefined;
  let fault: string | undefined;
  const property = fc.asyncProperty(steps, PAUSE_MS, async (drawn, pauseMs) => {
    const team = new Team(await Server.start());
    try {
      await play(team, [...drawn, ...LAST_STEPS], { pauseMs, tally });
    } catch (error) {
      // Shrinking keeps to the first fault, also where fewer steps show another.
      fault ??= wordsOf(asError(error));
      if (wordsOf(asError(error)) !== fault) return;
      report = reportOf(seed, team, asError(error), pauseMs);
      throw error;
    } finally {
      await team.server.close();
    }
  });
  const { failed, errorInstance } = await fc.check(property, {
    seed,
    numRuns: 1,
    unbiased: true,
    endOnFailure: !shrinks,
  });
  // The last sequence that has failed is the smallest.
  return failed ? (report ?? `seed ${seed}: ${String(errorInstance)}`) : undefined;
}

/** Each sequence leaves out about half of the kinds, so that the others meet more often. */
function kindsOf(seed: number): readonly StepKind[] {
  const some = fc.tuple(...KINDS.map(() => fc.boolean())).filter((flags) => flags.includes(true));
  const [flags = []] = fc.sample(some, { seed, numRuns: 1, unbiased: true });
  return KINDS.filter((_kind, index) => flags[index]);
}

async function play(
  team: Team,
  steps: readonly Step[],
  { pauseMs, tally }: { readonly pauseMs: number; readonly tally: Tally },
): Promise<void> {
  const judge = new Judge(team, (check) => tally.check(check));
  for (const step of steps) {
    team.server.advance(pauseMs);
    tally.step(step.kind, await step.run(team));
    await judge.judge({ isLast: false });
  }
  await judge.judge({ isLast: true });
}

/** Returns the plain words of a message, without its names, keys and values. */
function wordsOf({ message }: Error): string {
  return message
    .split(/\s/)
    .filter((word) => /^[a-z]{2,}$/.test(word) && word !== "ann" && word !== "bob")
    .join(" ");
}

function reportOf(seed: number, { story }: Team, error: Error, pauseMs: number): string {
  return [
    `seed ${seed}: ${error instanceof Violation ? error.message : error.stack}`,
    `after these steps, ${pauseMs} ms apart:`,
    ...story.map((line) => `  ${line}`),
    `repeat and shrink it with: npm run long -- team --seed ${seed} --runs 1`,
  ].join("\n");
}
