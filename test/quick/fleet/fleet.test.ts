import { describe, expect, it } from "vitest";
import { runFleet } from "./fleet.ts";

/** `FLEET_SEEDS=FIRST-LAST` chooses other seeds. */
const [FIRST = 1, LAST = FIRST] = (process.env["FLEET_SEEDS"] ?? "1-12").split("-").map(Number);

describe("a fleet", () => {
  it("has no old value when the answer is yes, and gets a bad value only in turns", async () => {
    const seen = { yes: 0, bad: 0 };
    for (let seed = FIRST; seed <= LAST; seed++) {
      const { violations, yes, bad } = await runFleet(seed);
      expect(violations.map((text) => `seed ${seed}: ${text}`).join("\n")).toBe("");
      seen.yes += yes;
      seen.bad += bad;
    }
    expect(seen.yes).toBeGreaterThan(LAST - FIRST);
    expect(seen.bad).toBeGreaterThanOrEqual((LAST - FIRST) / 2);
  }, 3_600_000);
});
