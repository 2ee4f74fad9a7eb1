import { describe, expect, it } from "vitest";
import { runYear } from "./year.ts";

/** `YEAR_SEEDS=FIRST-LAST` chooses other seeds. */
const [FIRST = 1, LAST = FIRST] = (process.env["YEAR_SEEDS"] ?? "1-3").split("-").map(Number);

describe("a year of a fleet", () => {
  it("serves each client whose own files are good, and lets the others say why", async () => {
    const seen = new Set<string>();
    for (let seed = FIRST; seed <= LAST; seed++) {
      const outcome = await runYear(seed);
      expect.soft(outcome.violations.map((text) => `seed ${seed}: ${text}`).join("\n")).toBe("");
      for (const each of outcome.seen) seen.add(each);
    }
    // One year, as for the replay of a seed, need not meet everything.
    if (LAST > FIRST) expect([...seen].sort()).toEqual(["ca", "credential", "policy", "token"]);
  }, 3_600_000);
});
