import { describe, expect, it } from "vitest";
import { runSeed } from "./run.ts";

const RUNS = 60;

// The suite uses the same seeds in each run, so that a red build is explained by its change. `STRONGROOM_SEED=n` runs
// that seed instead, short and long.
const given = process.env["STRONGROOM_SEED"];
const runs =
  given === undefined
    ? Array.from({ length: RUNS }, (_, i) => ({ seed: 2 * i, events: 5_000 }))
    : [5_000, 150_000].map((events) => ({ seed: Number(given), events }));

describe("a Raft group under loss, delay, cuts, pauses, kills and changes of membership", () => {
  it("keeps all invariants and recovers, in each of many short runs", () => {
    for (const { seed, events } of runs)
      expect(runSeed(seed, { events }).violation, `run again with STRONGROOM_SEED=${seed}`).toBeUndefined();
  });

  it("does the same with the same seed", () => {
    expect(runSeed(8, { events: 5_000 })).toEqual(runSeed(8, { events: 5_000 }));
  });
});
