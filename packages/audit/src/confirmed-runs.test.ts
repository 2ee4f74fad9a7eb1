import fc from "fast-check";
import { expect, it } from "vitest";
import { ConfirmedRuns } from "./confirmed-runs.ts";

it("confirms a record exactly if a confirmed one follows it without a gap, in any order of records", () => {
  const records = fc.array(fc.tuple(fc.integer({ min: 1, max: 20 }), fc.boolean()), { maxLength: 40, size: "max" });
  fc.assert(
    fc.property(records, (added) => {
      const runs = new ConfirmedRuns();
      for (const [seq, signed] of added) {
        runs.add(seq);
        if (signed) runs.confirm(seq);
      }
      const seen = new Set(added.map(([seq]) => seq));
      const isConfirmed = (seq: number): boolean =>
        seen.has(seq) && (added.some(([one, signed]) => one === seq && signed) || isConfirmed(seq + 1));
      for (let seq = 1; seq <= 20; seq++) expect(runs.isConfirmed(seq)).toBe(isConfirmed(seq));
      expect(runs.unconfirmed).toBe([...seen].filter((seq) => !isConfirmed(seq)).length);
    }),
    { seed: 1 },
  );
});
