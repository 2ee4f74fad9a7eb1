import { changesOf } from "@strongroom/workflows/promote";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { withBreaksOf } from "../../api/invisible.ts";
import { type JsonObject, parseJson } from "../../api/json.ts";
import { dataOf, dataOfJson, fieldsOf, patchOf, withChanges } from "./fields.ts";

const keys = fc.oneof(fc.constantFrom("a", "b", "", "__proto__", "constructor"), fc.string());
const secrets = fc
  .array(fc.tuple(keys, fc.jsonValue()))
  .map((entries) => parseJson(JSON.stringify(Object.fromEntries(entries))) as JsonObject);

describe("the fields of a secret", () => {
  it("give back every value with its type", () => {
    fc.assert(fc.property(secrets, (data) => JSON.stringify(dataOf(fieldsOf(data))) === JSON.stringify(data)));
  });

  it("keep numbers as they were written", () => {
    const numbers = fc.oneof(fc.bigInt().map(String), fc.constantFrom("1.0", "1e400", "-0", "0.10000000000000000001"));
    fc.assert(
      fc.property(numbers, (number) => {
        const text = `{"n":${number},"deep":[{"n":${number}}]}`;
        expect(JSON.stringify(dataOf(fieldsOf(dataOfJson(text))))).toBe(text);
      }),
    );
  });

  it("refuse a repeated key, and malformed JSON without quoting it", () => {
    const field = { id: 0, key: "a", text: "hunter2", isJson: false };
    expect(() => dataOf([field, field])).toThrow('"a" appears twice');
    expect(() => dataOf([{ ...field, isJson: true }])).toThrow(/^The value of "a" is not valid JSON\.$/);
    for (const text of ["[]", "1e400", "null"]) expect(() => dataOfJson(text)).toThrow("JSON object");
  });

  it("keep Windows line breaks through an edit", () => {
    expect(withBreaksOf("a\r\nb", "a\nb\nc")).toBe("a\r\nb\r\nc");
    expect(withBreaksOf("a\nb", "a\nb\nc")).toBe("a\nb\nc");
  });
});

describe("the changes of an edit", () => {
  it("lead to the edited secret, and leave the other keys of a concurrent edit alone", () => {
    fc.assert(
      fc.property(secrets, secrets, secrets, (base, mine, theirs) => {
        const changes = changesOf(base, mine);
        expect(changesOf(withChanges(base, changes), mine)).toEqual([]);
        const touched = changesOf(theirs, withChanges(theirs, changes)).map(({ key }) => key);
        expect(changes.map(({ key }) => key)).toEqual(expect.arrayContaining(touched));
      }),
    );
  });
});

describe("the patch of an edit", () => {
  it("is refused if it would remove a key that was set to null", () => {
    expect(() => patchOf({}, { a: { b: null } })).toThrow('cannot store null in "b"');
    expect(patchOf({ a: null, b: 1 }, { a: null })).toEqual({ b: null });
  });
});
