import { SeededRandom } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { makePasswords, passwordRulesOf } from "./passwords.ts";

const make = (spec: object | undefined, seed = 1) => makePasswords(passwordRulesOf(spec), new SeededRandom(seed));
const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

describe("a Password generator", () => {
  it("makes 24 different characters by default, six of them digits and six symbols", () => {
    const { password = "" } = make(undefined);
    expect([new Set(password).size, count(password, /\d/g), count(password, /[^\dA-Za-z]/g)]).toEqual([24, 6, 6]);
  });

  it("gives each class exactly its number of characters", () => {
    const specs = fc.record({
      letters: fc.integer({ min: 1, max: 26 }),
      digits: fc.nat(10),
      symbols: fc.nat(3),
      noUpper: fc.boolean(),
      allowRepeat: fc.boolean(),
    });
    const holds = fc.property(specs, fc.nat(), ({ letters, ...spec }, seed) => {
      const length = letters + spec.digits + spec.symbols;
      const { password = "" } = make({ ...spec, length, symbolCharacters: "-_§" }, seed);
      const classes = [spec.noUpper ? /[a-z]/g : /[A-Za-z]/g, /\d/g, /[-_§]/g];
      expect(classes.map((pattern) => count(password, pattern))).toEqual([letters, spec.digits, spec.symbols]);
      expect(spec.allowRepeat ? password.length : new Set(password).size).toBe(length);
    });
    fc.assert(holds, { seed: 1 });
  });

  it("puts a class at every place", () => {
    const places = Array.from({ length: 40 }, (_, seed) =>
      make({ length: 4, digits: 1 }, seed)["password"]?.search(/\d/),
    );
    expect(new Set(places)).toEqual(new Set([0, 1, 2, 3]));
  });

  it.each([
    ["raw", "????"],
    ["base64", "Pz8/Pw=="],
    ["base64url", "Pz8_Pw=="],
    ["base32", "H47T6PY="],
    ["hex", "3f3f3f3f"],
  ])("encodes as %s, between its prefix and suffix", (encoding, text) => {
    const spec = { length: 4, digits: 0, symbols: 4, symbolCharacters: "?", allowRepeat: true, encoding };
    expect(make({ ...spec, prefix: "<", suffix: ">" })).toEqual({ password: `<${text}>` });
  });

  it("makes another password for each key", () => {
    const made = make({ secretKeys: ["a", "b"] });
    expect([Object.keys(made), new Set(Object.values(made)).size]).toEqual([["a", "b"], 2]);
  });

  it.each([
    [{ length: 4, digits: 3, symbols: 2 }, "nor exceed spec.length"],
    [{ digits: -1 }, "must not be negative"],
    [{ symbolCharacters: "-" }, "6 symbols, but only 1 differ"],
    [{ secretKeys: ["a", "a"] }, "repeated key"],
    [{ length: 2 ** 40, allowRepeat: true }, "at most 16384 characters"],
  ])("refuses %j", (spec, message) => {
    expect(() => passwordRulesOf(spec)).toThrow(message);
  });
});
