import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkHistory } from "../../quick/linearizability/checker.ts";
import type { Model } from "../../quick/linearizability/history.ts";
import { type ChangeRead, judgeChange } from "./change-verdict.ts";

const oneChange: Model<string, "change" | "read", string> = {
  initial: "old",
  step: (state, input, output) => (input === "change" ? "new" : output === state ? state : undefined),
  keyOf: (state) => state,
  describe: (input, output) => `${input} ${output}`,
};

describe("the verdict on a change", () => {
  it("names the node that shows the old state after the acknowledgement", () => {
    const reads: ChangeRead[] = [
      { node: 0, saw: "old", callAt: 15, returnAt: 30 },
      { node: 2, saw: "old", callAt: 21, returnAt: 22 },
    ];
    expect(judgeChange({ callAt: 10, returnAt: 20, reads })).toEqual([
      "node 2 showed the old state 1.0 ms after the change was acknowledged",
    ]);
  });

  it("agrees with the checker of linearizability", () => {
    // Calls are at even times and responses at odd ones, so that no two coincide.
    const interval = fc
      .tuple(fc.nat(12), fc.nat(4))
      .map(([start, length]) => ({ callAt: 2 * start, returnAt: 2 * (start + length) + 1 }));
    const read = fc
      .tuple(interval, fc.constantFrom("old", "new", "old", "new", "neither"))
      .map(([times, saw]) => ({ ...times, node: 0, saw }));
    fc.assert(
      fc.property(interval, fc.boolean(), fc.array(read, { maxLength: 4 }), (times, isAcknowledged, reads) => {
        const change = isAcknowledged ? times : { ...times, returnAt: Number.POSITIVE_INFINITY };
        const { verdict } = checkHistory(oneChange, [
          { ...change, client: "", input: "change", output: isAcknowledged ? "" : undefined },
          ...reads.map((each) => ({ ...each, client: "", input: "read" as const, output: each.saw })),
        ]);
        expect(judgeChange({ ...change, reads }).length === 0 ? "linearizable" : "illegal").toBe(verdict);
      }),
      { numRuns: 500 },
    );
  });
});
