import { describe, expect, it } from "vitest";
import { KINDS, runSeed } from "./run.ts";
import { Tally } from "./tally.ts";

const SEQUENCES = 40;
/** With other seeds or steps, further sequences follow until each kind of step has succeeded. */
const SEQUENCES_MAX = 400;
const OFFSET = (Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1) - 1) * 1000;

describe("a team's secrets", () => {
  it("keep their values, protection, sources, schedules, marks and readers", async () => {
    const tally = new Tally();
    for (let seed = 1; seed <= SEQUENCES || (seed <= SEQUENCES_MAX && tally.gaps(KINDS).length > 0); seed++) {
      const failure = await runSeed(OFFSET + seed, { tally, shrinks: false });
      if (failure !== undefined) expect.fail(failure);
    }
    expect(tally.gaps(KINDS)).toEqual([]);
  });
});
