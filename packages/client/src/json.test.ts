import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ClientOptionsError } from "./errors.ts";
import { ExactNumber } from "./exact-number.ts";
import { parseJson, stringifyJson } from "./json.ts";

const numberIn = (text: string) => (parseJson(`{"n": ${text}}`) as { n: unknown }).n;
const TEXT = String.raw`{"€":"#","a":9007199254740993,"b":["\\\":1e400",1e400,{"__proto__":0.10000000000000000001}]}`;

describe("a number", () => {
  it.each(["9007199254740993", "-18446744073709551616", "0.10000000000000000001", "1e400", "1E-400", "4e-324"])(
    "that a double would change keeps its text: %s",
    (text) => expect(numberIn(text)).toStrictEqual(new ExactNumber(text)),
  );

  it.each(["60.0", "6E+1", "-0", "0e999", "9007199254740992", "1000000000000000000000000", "0.100000000000000000"])(
    "that a double keeps stays a number: %s",
    (text) => expect(numberIn(text)).toBe(Number(text)),
  );

  it("that JavaScript has written is read as the same double", () => {
    const property = fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (n) => {
      expect(parseJson(stringifyJson({ n }))).toEqual({ n });
    });
    fc.assert(property, { seed: 1, numRuns: 500, examples: [[-0]] });
  });
});

describe("an ExactNumber", () => {
  it("is written with its digits, by the library and by JSON.stringify", () => {
    const data = parseJson(TEXT) as object;
    expect([stringifyJson(data), JSON.stringify(data)]).toEqual([TEXT, TEXT]);
    expect(stringifyJson({ ...data, z: null })).toBe(TEXT.replace(/\}$/, ',"z":null}'));
  });

  it("converts to its text and to a double, and no copy of it becomes an object", () => {
    const number = new ExactNumber("9007199254740993");
    expect([String(number), Number(number)]).toEqual(["9007199254740993", 2 ** 53]);
    expect(stringifyJson([Object.assign({}, number), null])).toBe("[9007199254740993,null]");
    expect(() => structuredClone(number)).toThrow();
  });

  it.each(["", "01", "1.", "NaN", '1,"a":2'])("refuses the text %j", (text) => {
    expect(() => new ExactNumber(text)).toThrow(ClientOptionsError);
  });
});
