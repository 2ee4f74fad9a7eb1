import { expect, it } from "vitest";
import { Rested } from "./rested.ts";

it("rests longer after two slow runs, but not after a single one", async () => {
  let [nowMs, runs] = [0, 0];
  const durations = [10, 2000, 2000, 10];
  const rested = new Rested({ monotonicMs: () => nowMs, wallMs: () => nowMs }, 100, async () => {
    nowMs += durations[runs] ?? 0;
    return ++runs;
  });
  const results = [];
  for (const pauseMs of [0, 999, 1, 1000, 199_999, 1]) {
    nowMs += pauseMs;
    results.push(await rested.get());
  }
  expect(results).toEqual([1, 1, 2, 3, 3, 4]);
});
