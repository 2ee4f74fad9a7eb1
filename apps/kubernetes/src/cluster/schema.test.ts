import { describe, expect, it } from "vitest";
import { choice, conform, INTEGER, list, object, TEXT, TEXT_MAP } from "./schema.ts";

const SCHEMA = object(
  { name: TEXT, tags: TEXT_MAP, items: list(object({ mode: choice("a", "b"), n: INTEGER })) },
  "name",
);

describe("conform", () => {
  it("adds defaults, and takes null for absent", () => {
    expect(conform(SCHEMA, { name: "x", tags: null, items: [{}, { mode: "b" }] }, "spec")).toEqual({
      name: "x",
      items: [{ mode: "a" }, { mode: "b" }],
    });
  });

  it("names every field that is unknown, missing or wrong", () => {
    const given = { constructor: 1, tags: { a: 1 }, items: [{ mode: "c", n: 1.5, more: true }] };
    expect(() => conform(SCHEMA, given, "spec")).toThrow(
      [
        "spec.name is required",
        "spec.tags.a must be of type string",
        "spec.items[0].mode must be one of a, b",
        "spec.items[0].n must be of type integer",
        "spec.items[0].more is not supported",
        "spec.constructor is not supported",
      ].join("; "),
    );
  });
});
