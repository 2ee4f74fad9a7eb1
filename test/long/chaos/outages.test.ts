import { describe, expect, it } from "vitest";
import { Outages } from "./outages.ts";

/** Each character is a second: served (.), failed without a condition (x), with one (c), or silent (s). */
function judge(seconds: string) {
  const outages = new Outages();
  const unexplained = seconds.split("").flatMap((state, second) => {
    const causes = state === "s" ? undefined : state === "c" ? ["sealed"] : [];
    return outages.observe({ atMs: 1000 * second, isServed: state === ".", causes }) ? [] : second;
  });
  return { unexplained, long: outages.long.map((causes) => [...causes]) };
}

describe("the outages of a node", () => {
  it("need no condition while they are short", () => {
    expect(judge("xxxxxxxxxx.xxxxxxxxxx")).toEqual({ unexplained: [], long: [] });
  });

  it("are reported after ten seconds without a condition", () => {
    expect(judge(".xxxxxxxxxxxx").unexplained).toEqual([11]);
    expect(judge("ccxxxxxxxxxx").unexplained).toEqual([11]);
  });

  it("are explained by a condition or by silence", () => {
    expect(judge("sssssxxxxxccccxx.")).toEqual({ unexplained: [], long: [["silence", "sealed"]] });
  });
});
