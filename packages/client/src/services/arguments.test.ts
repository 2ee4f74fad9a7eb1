import { fromUtf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { ClientOptionsError } from "../errors.ts";
import type { Caller } from "../transport/caller.ts";
import { jsonBytes } from "./arguments.ts";
import { Sys } from "./sys.ts";

describe("jsonBytes", () => {
  it.each([Number.NaN, 1 / 0, new Map([["a", 1]]), new Set([1]), new ArrayBuffer(1), Promise.resolve("a")])(
    "refuses %s, which would be stored as another value",
    (value) => expect(() => jsonBytes({ list: [value] })).toThrow(ClientOptionsError),
  );

  it("keeps null and an empty object", () => {
    expect(fromUtf8(jsonBytes({ a: null, b: {} }))).toBe('{"a":null,"b":{}}');
  });
});

describe("a key share as text", () => {
  it("is read as hexadecimal if it can be, else as base64, and else refused", async () => {
    const sys = new Sys({ call: (_method: unknown, request: unknown) => Promise.reject(request) } as unknown as Caller);
    for (const text of ["00fF10", "AP8Q"])
      await expect(sys.unseal(text), text).rejects.toEqual({ share: Uint8Array.of(0, 255, 16) });
    await expect(sys.unseal("no share")).rejects.toThrow(ClientOptionsError);
  });
});
