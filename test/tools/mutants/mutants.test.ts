import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ROOT, testsOf } from "../repository.ts";
import { testFiltersOf } from "./detectors.ts";
import { editsOf, MutantMismatch, mutate } from "./mutant.ts";
import { MUTANTS } from "./mutants.ts";

describe("the mutants", () => {
  it.each(MUTANTS.flatMap(editsOf).map((edit) => [edit.name, edit] as const))("%s still fits the code", (_, edit) => {
    const source = readFileSync(`${ROOT}/${edit.file}`, "utf8");
    expect(mutate(source, edit)).not.toBe(source);
  });

  it("name only quick test files", () => {
    const files = testsOf("quick");
    const filters = [...new Set(MUTANTS.flatMap(testFiltersOf))];
    expect(filters.filter((filter) => !files.some((file) => file.startsWith(filter)))).toEqual([]);
  });

  it("have unique names, are numerous, and many must be noticed by a simulation alone", () => {
    expect(new Set(MUTANTS.map(({ name }) => name)).size).toBe(MUTANTS.length);
    expect(MUTANTS.length).toBeGreaterThanOrEqual(40);
    expect(MUTANTS.filter(({ simulation }) => simulation !== undefined).length).toBeGreaterThanOrEqual(15);
  });
});

describe("mutate", () => {
  it("refuses a text that is missing or occurs twice", () => {
    const mutant = { name: "m", breaks: "", file: "f.ts", find: "a", replace: "b" };
    expect(mutate("xax", mutant)).toBe("xbx");
    expect(() => mutate("xyz", mutant)).toThrow(MutantMismatch);
    expect(() => mutate("aa", mutant)).toThrow("2 times in f.ts");
  });
});
