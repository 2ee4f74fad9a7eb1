import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { fixedStart, pathMatcher, readPath } from "./typed-path.ts";

describe("a typed path", () => {
  it.each([
    [" secret/pay ", "name", "secret/pay and all below it"],
    ["/secret/pay/", "folder", "all below secret/pay/"],
    ["secret/pay/*", "folder", "all below secret/pay/"],
    ["secret/pay*", "pattern", "secret/pay*"],
    ["secret/+/prod", "pattern", "secret/+/prod and all below it"],
    ["secret/a+b/*.example.com", "name", "secret/a+b/*.example.com and all below it"],
  ])("reads %j as a %s", (typed, kind, description) => {
    expect(readPath(typed)).toMatchObject({ kind, description });
  });

  it("covers the name and the folder, but no name that only begins alike", () => {
    const paths = ["a/x/prod", "a/x/prod/db", "a/x/production/db", "a/x/y/prod/db", "a//prod"];
    expect(paths.filter(readPath("a/+/prod").matches)).toEqual(["a/x/prod", "a/x/prod/db"]);
  });

  it("matches like the regular expression of its pattern, and only paths with its fixed start", () => {
    const textOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), minLength: 1, maxLength: 7 });
    const property = fc.property(textOf("a", "/", "/+", "+/", "*"), textOf("a", "/", "a/", "+"), (pattern, path) => {
      const segments = pattern.replace(/\/$/, "/*").split("/");
      const parts = segments.map((each) =>
        each === "+" ? "[^/]+" : each.replaceAll("+", "\\+").replaceAll("*", ".*"),
      );
      const matches = new RegExp(`^${parts.join("/")}$`).test(path);
      expect(pathMatcher(pattern)(path)).toBe(matches);
      expect(!matches || path.startsWith(fixedStart(pattern))).toBe(true);
    });
    fc.assert(property, { numRuns: 3000 });
  });
});
