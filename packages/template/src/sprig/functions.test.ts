/** The expected values are those that Sprig 3.3 gives for the same input. */
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { renderText } from "../language/interpreter.ts";
import { parseTemplate } from "../language/parser.ts";
import type { Value } from "../values/value.ts";
import { SPRIG_FUNCTIONS } from "./index.ts";

function evaluate(pipeline: string, data: Value = null): string {
  const template = parseTemplate(`{{ ${pipeline} }}`, { functions: SPRIG_FUNCTIONS });
  return renderText(template, data, { context: { clock: new VirtualTime(), entropy: new SeededRandom(1) } });
}

describe("Sprig's functions", () => {
  it.each([
    ['adler32sum "Hello é"', "234488705"],
    ['adler32sum (repeat 9000 "z")', "1946534401"],
    ['swapcase "This Is ß é.Test"', "tHIS iS ß É.tEST"],
    ['abbrevboth 8 10 "abcdefghijklmnopqrst"', "...ijkl..."],
    ['osBase "/a/b.c"', "b.c"],
    ['durationRound "1h"', "60m"],
    ['durationRound "9000h"', "1y"],
    ['ago (dateModify "-90s" now)', "1m30s"],
    ['htmlDateInZone 86400 "UTC"', "1970-01-02"],
    ['derivePassword 1 "maximum" "pä" "user" "site5160"', "Luib4$RfiZiGS(YA@w5."],
    ['derivePassword 9 "long" "pä" "user" "site5164"', "WomuCasi5#Zani"],
    [
      'urlJoin (dict "scheme" "pg" "userinfo" "a:p!@" "host" "h:1" "path" "d b" "query" "a=1" "fragment" "é")',
      "pg://a:p%21%40@h:1/d%20b?a=1#%C3%A9",
    ],
    ['urlParse "https://u@[::1]:8/a%3Fb?q#f" | urlJoin', "https://u@[::1]:8/a%3Fb?q#f"],
    ['semver "v1.2-rc.1+b"', "1.2.0-rc.1+b"],
    ['(semver "1.2.3").Minor', "2"],
    ['(semver "1.0.0-rc.10").Compare (semver "1.0.0-rc.9")', "1"],
  ])("%s is %s", (pipeline, expected) => {
    expect(evaluate(pipeline)).toBe(expected);
  });

  it.each([
    [">=1.21-0", "v1.27.3-eks-a5", "1.20.9"],
    [">= 1.2, != 1.4.x", "1.5.0", "1.4.7"],
    [">=1.0.0", "1.0.0", "1.1.0-rc.1"],
    ["^0.2.3", "0.2.9", "0.3.0"],
    ["~1.2", "1.2.9", "1.3.0"],
    ["1.2 - 1.4 || 3", "1.4.9", "2.0.0"],
    [">1", "2.0.0", "1.9.0"],
  ])("the range %s has %s, but not %s", (range, inside, outside) => {
    expect([inside, outside].map((one) => evaluate(`semverCompare "${range}" "${one}"`))).toEqual(["true", "false"]);
  });

  it("htpasswd takes an algorithm", () => {
    expect(evaluate('htpasswd "ann" "abc" "sha"')).toBe("ann:{SHA}qZk+NkcGgWq6PiVxeFDCbJzQ2J0=");
    expect(evaluate('htpasswd "ann" "abc" "bcrypt"')).toMatch(/^ann:\$2a\$10\$.{53}$/);
  });

  it("decryptAES undoes encryptAES, and shuffle keeps the characters", () => {
    const holds = fc.property(fc.string({ unit: "binary" }), (text) => {
      expect(evaluate("encryptAES . . | decryptAES .", text)).toBe(text);
      expect(Array.from(evaluate("shuffle .", text)).sort()).toEqual(Array.from(text).sort());
    });
    fc.assert(holds, { seed: 1 });
  });

  it.each([
    ['encryptAES "a" "text" | decryptAES "b"', "the password is wrong"],
    ['derivePassword 1 "other" "a" "b" "c"', "the type must be one of"],
    ['semver "1.x"', "not a semantic version"],
    ['semverCompare ">" "1"', "the range is invalid"],
    ['urlJoin (dict "host" "h" "userinfo" "a/b")', "needs urlquery"],
  ])("%s fails", (pipeline, message) => {
    expect(() => evaluate(pipeline)).toThrow(message);
  });
});
