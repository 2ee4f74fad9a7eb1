import { describe, expect, it } from "vitest";
import { commonPath, Patterns, widestPattern } from "./common-paths.ts";
import { parsePolicy } from "./parse-policy.ts";
import { matchesPattern, parsePattern } from "./path-pattern.ts";
import { rule } from "./testing/policies.ts";

async function visit(scope: string, patterns: readonly string[]) {
  const [paths, steps]: [string[], number[]] = [[], []];
  const pacer = { step: (count = 1) => void steps.push(count) };
  await new Patterns(patterns.map(parsePattern)).visit([parsePattern(scope)], pacer, (path) => paths.push(path));
  return { paths, steps };
}

describe("common paths", () => {
  it.each([
    ["a/+", "+/b", "a/b"],
    ["a*", "ab*", "ab*"],
    ["a*", "a", "a"],
    ["*", "+", "+"],
    ["*", "a/+/c*", "a/+/c*"],
    ["a", "ab", undefined],
    ["a", "ab*", undefined],
    ["a/+", "a/b/c", undefined],
    ["+/a+", "b/ac", undefined],
    ["+/+a", "b/ca", undefined],
  ])("of %s and %s begin with %s", (first, second, path) => {
    const [a, b] = [parsePattern(first), parsePattern(second)];
    expect([commonPath(a, b), commonPath(b, a)]).toEqual([path, path]);
    expect([a, b].every((each) => matchesPattern(each, path ?? second))).toBe(path !== undefined);
  });

  it.each([
    ["a/*", ["*", "a/b/c/d"], ["a/*", "a/b/c/d"]],
    ["a/*", ["*", "z/+/+/+"], ["a/*", "a/*/*", "a/*/*/*", "a/*/*/*/*"]],
    ["a/*", ["*", "z/z/+"], ["a/*", "a/*/*", "a/*/*/*"]],
    ["a/*", ["*", "z/z/z/+", "z/z"], ["a/*"]],
    ["a/+", ["*", "z/+/+/+"], ["a/+"]],
  ])("of %s and %j go as deep as unnamed segments can matter", async (scope, patterns, paths) => {
    expect((await visit(scope, patterns)).paths).toEqual(paths);
  });

  it("are charged to the pacer in slices", async () => {
    const others = Array.from({ length: 1500 }, (_, n) => `other/secret/${n}`);
    // A comparison of eight characters takes two steps, and a decision about them 116.
    expect((await visit("kv/a/b/c", [...others, "*"])).steps.map(Math.floor)).toEqual([2000, 1117, 3, 116]);
  });

  it.each([
    ["a/x@/b*", "a/+/b*"],
    ["a/@*", "a/*"],
    ["@*/@", "+/+"],
  ])("take a template in %s for any name", (pattern, widest) => {
    const { rules } = parsePolicy("p", rule(pattern.replaceAll("@", "{{identity.entity.id}}"), "read"));
    expect(rules.map(widestPattern)).toMatchObject([{ key: widest }]);
  });
});
