import { describe, expect, it } from "vitest";
import { runSeed } from "./run.ts";
import { Tally } from "./tally.ts";

/** These runs have all themes and reach everything together. Consecutive seeds would need many more. */
const SEEDS = [1, 3, 5, 6, 9, 11, 14, 17, 18, 19, 22, 25, 29, 30, 41, 48, 49, 69, 127, 131, 159];
/** After a change of the steps, or with other seeds, further runs follow until everything is reached. */
const MAX_FURTHER_RUNS = 100;
const OFFSET = (Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1) - 1) * 1000;

describe("a value that leaves the server", { timeout: 600_000 }, () => {
  it("was permitted at that moment, audited, and predicted by who-can", async () => {
    const tally = new Tally();
    const run = async (seed: number): Promise<void> => {
      const failure = await runSeed(OFFSET + seed, { tally, shrinks: false });
      if (failure !== undefined) expect.fail(failure);
    };
    for (const seed of SEEDS) await run(seed);
    for (let more = 1; more <= MAX_FURTHER_RUNS && tally.gaps().length > 0; more++)
      await run(Math.max(...SEEDS) + more);
    // Each way has delivered and was refused, and each reason for a refusal and each case has applied.
    expect(tally.gaps()).toEqual([]);
  });
});
