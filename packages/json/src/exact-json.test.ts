import fc from "fast-check";
import { expect, it } from "vitest";
import { parseExactly } from "./exact-json.ts";

const numbers = fc.stringMatching(/^-?(?:0|[1-9]\d{0,20})(?:\.\d{1,3})?(?:[eE][+-]?\d{1,3})?$/, { size: "max" });

it("keeps the text of every number, wherever it stands", () => {
  const places = fc.constantFrom("N", "[N]", "[1,N]", '{"a":N}', '{"a":\n\tN }', " N");
  const property = fc.property(
    fc.oneof(numbers, fc.constantFrom("-0", "9007199254740993")),
    places,
    (number, place) => {
      const text = place.replace("N", number);
      expect(JSON.stringify(parseExactly(text))).toBe(text.replace(/\s/g, ""));
    },
  );
  fc.assert(property, { seed: 1, numRuns: 500 });
});
