import { fromUtf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { ClientOptionsError } from "../errors.ts";
import { jsonBytes } from "./arguments.ts";

describe("jsonBytes", () => {
  it.each([Number.NaN, 1 / 0, new Map([["a", 1]]), new Set([1]), new ArrayBuffer(1), Promise.resolve("a")])(
    "refuses %s, which would be stored as another value",
    (value) => expect(() => jsonBytes({ list: [value] })).toThrow(ClientOptionsError),
  );

  it("keeps null and an empty object", () => {
    expect(fromUtf8(jsonBytes({ a: null, b: {} }))).toBe('{"a":null,"b":{}}');
  });
});
