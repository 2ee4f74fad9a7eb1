import { describe, expect, it } from "vitest";
import { type Counts, KINDS, readLimits, rowOf } from "./counts.ts";
import { measure } from "./measure.ts";
import { excesses } from "./report.ts";

describe("the counted cost", () => {
  it("of a read, a write, a login and an idle second is at most 3 % above its limits", async () => {
    const counts = await measure();
    const advice = "Remove the cost, or run `npm run long -- cost --write` and say why in the commit";
    expect(excesses(counts, readLimits()).join("\n"), advice).toBe("");
    // A counter that has lost its hook would stay below any limit.
    expect(KINDS.filter((kind) => !counts.totals.get(kind)?.write)).toEqual([]);
  });
});

describe("excesses", () => {
  /** Counts in which only a read costs anything. */
  function read(totals: Record<string, number>, functions: Record<string, number> = {}): Counts {
    const rows = (counts: Record<string, number>) =>
      new Map(Object.entries(counts).map(([name, count]) => [name, rowOf((one) => (one === "read" ? count : 0))]));
    return { totals: rows(totals), functions: rows(functions) };
  }
  const limits = read({ calls: 100, gets: 2 }, { "a.ts f": 60, "a.ts g": 40 });

  it("accepts 3 % more, and any saving", () => {
    expect(excesses(read({ calls: 103, gets: 1 }), limits)).toEqual([]);
  });

  it("names the count and the functions that grew, the largest growth first", () => {
    expect(excesses(read({ calls: 104 }, { "a.ts f": 61, "a.ts g": 38, "b.ts h": 5 }), limits)).toEqual([
      "read: 104 calls, and the limit is 100",
      "     +5.00  b.ts h",
      "     +1.00  a.ts f",
    ]);
  });

  it("names a kind of work that the operation did not need before", () => {
    expect(excesses(read({ syncs: 1 }), limits)).toEqual(["read: 1 syncs, and the limit is 0"]);
  });
});
