import { describe, expect, it } from "vitest";
import { listed } from "./setup.ts";

describe("listed", () => {
  it("joins names", () => {
    expect([[], ["a"], ["a", "b"], ["a", "b", "c"]].map(listed)).toEqual(["", "a", "a and b", "a, b and c"]);
  });
});
