import { describe, expect, it } from "vitest";
import { testSalt } from "./testing/salt.ts";

describe("the HMACs of names", () => {
  it("equal those of values, also for more names than are remembered", () => {
    const { salt } = testSalt();
    const names = [...Array.from({ length: 5000 }, (_, i) => `name-${i % 4500}`), "", "n".repeat(200)];
    expect(names.map((name) => salt.ofNames.hash(name))).toEqual(names.map((name) => salt.hash(name)));
  });

  it("are not given while the node is sealed, and return afterwards", () => {
    const { salt, source } = testSalt();
    const known = salt.ofNames.hash("app");
    source.sealed = true;
    expect(salt.ofNames.hash("app")).toBe("redacted");
    source.sealed = false;
    expect(salt.ofNames.hash("app")).toBe(known);
  });
});
