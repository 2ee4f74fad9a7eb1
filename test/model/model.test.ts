import { describe, expect, it } from "vitest";
import { runSeed } from "./run.ts";
import { Tally } from "./tally.ts";

const RUNS = 24;
/** Other seeds than the usual ones may need further runs to reach everything. */
const MAX_RUNS = 100;
const FIRST_SEED = (Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1) - 1) * RUNS + 1;

describe("a value that leaves the server", () => {
  it("was permitted at that moment, audited, and predicted by who-can", async () => {
    const tally = new Tally();
    for (let run = 0; run < (tally.gaps().length === 0 ? RUNS : MAX_RUNS); run++) {
      const failure = await runSeed(FIRST_SEED + run, { tally, shrinks: false });
      if (failure !== undefined) expect.fail(failure);
    }
    // Each way has delivered and was refused, and each reason for a refusal has applied.
    expect(tally.gaps()).toEqual([]);
  });
});
