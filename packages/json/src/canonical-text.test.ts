import { utf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { expect, it } from "vitest";
import { canonicalText } from "./canonical-text.ts";
import { canonicalJson, parseExactly } from "./exact-json.ts";
import { DEFAULT_JSON_LIMITS } from "./limits.ts";
import { parseJson } from "./scanner.ts";
import { valueDigest } from "./value-digest.ts";

const ofScanned = (text: string) => canonicalText(parseJson(utf8(text), DEFAULT_JSON_LIMITS).root);
const ofParsed = (text: string) => canonicalJson(parseExactly(text));
const ofRounded = (text: string) => valueDigest(JSON.parse(text));

it.each([
  ['{"a":1,"b":2}', '{ "b": 2, "a": 1 }', true],
  ['{"10":1,"2":2,"a b":3,"a":4}', '{"a":4,"a b":3,"2":2,"10":1}', true],
  ['"\\u00e9\\/"', '"é/"', true],
  ["[1,2]", "[2,1]", false],
  ["1", '"1"', false],
  ['{"a":null}', "{}", false],
  ["[]", "{}", false],
  ['{"__proto__":1}', "{}", false],
])("compares %s with %s alike in the server, in a client and by digest", (first, second, isEqual) => {
  for (const textOf of [ofScanned, ofParsed, ofRounded]) expect(textOf(first) === textOf(second)).toBe(isEqual);
});

it("calls the same values equal, whether they were scanned or parsed", () => {
  const leaves = fc.constantFrom("1", "1.0", "9007199254740993", "9007199254740992", '"1"', '"\\u0031"', "null");
  const objects = fc
    .uniqueArray(fc.tuple(fc.constantFrom("2", "10"), leaves), { selector: ([key]) => key })
    .map((members) => `{${members.map(([key, value]) => `"${key}":${value}`).join()}}`);
  const texts = fc.oneof(leaves, objects);
  const property = fc.property(texts, texts, (first, second) => {
    expect(ofScanned(first) === ofScanned(second)).toBe(ofParsed(first) === ofParsed(second));
  });
  fc.assert(property, { seed: 1, numRuns: 1000 });
});

it("keeps the texts whose hashes are stored", () => {
  const text = '{"a":1.0,"a b":2,"2":3,"10":4}';
  expect(ofScanned(text)).toBe('{"10":4,"2":3,"a b":2,"a":1.0}');
  expect(ofParsed(text)).toBe('{"2":3,"10":4,"a":1.0,"a b":2}');
});
