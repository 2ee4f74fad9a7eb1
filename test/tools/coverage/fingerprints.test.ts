import { describe, expect, it } from "vitest";
import { Fingerprints } from "./fingerprints.ts";
import { outline } from "./outline.ts";

const MODULES = {
  "limits.ts":
    "const BASE = 10; export const LIMIT = BASE * 2; export const OTHER = 7; export function help() { return 5; }",
  "index.ts": 'export { LIMIT as MAX, OTHER, help } from "limits.ts";',
  "main.ts": `import { MAX, help } from "index.ts";
    export function check(n: number, step = 1): boolean { return n + step < MAX; }
    export function outer() { return { inner: () => /a/.test(help()), twin: () => 0, other: () => 1 }; }
    class Box { size = 3; open() { return "open"; } }
    export const make = () => new Box();
    export const lazy = () => import("limits.ts");
    register("main");`,
};
const NAMES = ["check", "outer", "inner", "twin", "other", "open", "make", "lazy", "effects"];

function fingerprints(from: string, to: string) {
  const outlineOf = (file: string) => outline(file, MODULES[file as "main.ts"].replace(from, to));
  const all = new Fingerprints({ outlineOf, resolved: (specifier, importer) => specifier || importer });
  return [...all.functions("main.ts"), all.effects("main.ts")];
}

describe("the fingerprints of a module", () => {
  it.each([
    ["a comment and a type", "n: number", "/* why */\n n: bigint", []],
    ["a new function", "class Box", "function added() {} class Box", []],
    ["a new import", "{ MAX,", "{ OTHER, MAX,", []],
    ["a new private method", "size = 3;", "size = 3; #added() {}", []],
    ["the body of a called function", "return 5", "return 6", []],
    ["an operator", "< MAX", "<= MAX", ["check"]],
    ["a default argument", "step = 1", "step = 2", ["check"]],
    ["an inner function", "/a/", "/b/", ["inner"]],
    ["two exchanged functions", "0, other: () => 1", "1, other: () => 0", ["twin", "other"]],
    ["a method", '"open"', '"shut"', ["open"]],
    ["a field", "size = 3", "size = 4", ["make"]],
    ["a new public method", "size = 3;", "size = 3; toJSON() {}", ["make"]],
    ["a constant behind an index", "BASE = 10", "BASE = 11", ["check", "lazy"]],
    ["another constant", "OTHER = 7", "OTHER = 8", ["lazy"]],
    ["the meaning of an exported name", "LIMIT as", "OTHER as", ["check"]],
    ["a statement at the top level", '"main"', '"other"', ["effects"]],
  ])("change where %s matters", (_what, from, to, expected) => {
    expect(Object.values(MODULES).join()).toContain(from);
    const after = fingerprints(from, to);
    expect(fingerprints("", "").flatMap((one, index) => (after.includes(one) ? [] : NAMES[index]))).toEqual(expected);
  });
});
