import { describe, expect, it } from "vitest";
import { explainSeed, type RunOptions, runSeed } from "../../quick/simulation/run.ts";
import { Tally } from "../../quick/simulation/tally.ts";

/** Disks that report a sync without doing it. */
const LYING: RunOptions = { events: 1_500, lyingDisks: true };
const SHRINKING_RUNS = 50;
const LIVELY: RunOptions = { events: 4_000, liveness: true };

/** `STRONGROOM_SEED=n` runs that seed only. */
const given = process.env["STRONGROOM_SEED"];
const SEEDS = Array.from({ length: 12 }, (_, i) => 200 + i);

describe("a campaign of the simulator", () => {
  it("detects disks that report a sync without doing it", () => {
    // The product reports a log as damaged if its synced end is missing.
    expect(runSeed(3, LYING).law).toBe("a crash is no damage");
  });

  it("prints the same short story of a violation each time", () => {
    const seed = 3;
    const { law } = runSeed(seed, LYING);
    const story = explainSeed(seed, LYING, SHRINKING_RUNS);
    expect(story.violation.startsWith(`${law}: `)).toBe(true);
    expect(story.transcript.length).toBeLessThan(100);
    expect(explainSeed(seed, LYING, SHRINKING_RUNS)).toEqual(story);
  });

  it("observes that a healed majority continues without the others", () => {
    const tally = new Tally();
    for (const seed of given === undefined ? SEEDS : [Number(given)]) {
      const result = runSeed(seed, LIVELY);
      expect(result.violation, `run again with STRONGROOM_SEED=${seed}`).toBeUndefined();
      tally.add(result);
    }
    if (given === undefined) expect(tally.marks.get("leader elected")).toBeGreaterThan(10);
  });
});
