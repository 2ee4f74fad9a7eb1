import { fromUtf8, utf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { assert, expect, it } from "vitest";
import { canonicalJson, parseExactly } from "./exact-json.ts";
import { DEFAULT_JSON_LIMITS } from "./limits.ts";
import { mergePatch } from "./merge-patch.ts";
import { patchBetween } from "./patch-between.ts";
import { parseJson } from "./scanner.ts";

const scanned = (value: unknown) => parseJson(utf8(JSON.stringify(value)), DEFAULT_JSON_LIMITS).root;

it("leads to the second object, also inside of objects and with exact numbers", () => {
  const objects = (value: fc.Arbitrary<unknown>) => fc.dictionary(fc.constantFrom("a", "b", "__proto__"), value);
  const leaves = fc.constantFrom("", "x", 1, parseExactly("1.0"), false, [null]);
  const nested = objects(fc.oneof(leaves, objects(fc.oneof(leaves, objects(leaves)))));
  const property = fc.property(nested, nested, (before, after) => {
    const found = patchBetween(before, after);
    assert(found.kind === "patch");
    const patched = parseExactly(fromUtf8(mergePatch(scanned(before), scanned(found.patch))));
    expect(canonicalJson(patched)).toBe(canonicalJson(after));
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

it("names a key that becomes null, and leaves one alone that was null before", () => {
  expect(patchBetween({}, { a: { b: null } })).toEqual({ kind: "needs_null", key: "b" });
  expect(patchBetween({ a: null, b: 1 }, { a: null })).toEqual({ kind: "patch", patch: { b: null } });
});
