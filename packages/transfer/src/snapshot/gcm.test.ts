import { expect, it } from "vitest";
import { gcmOpen, gcmSeal } from "./gcm.ts";

const KEY = Buffer.alloc(32, 1);

it("opens an empty value, but no shorter input, and nothing with another key", () => {
  const sealed = gcmSeal(KEY, Buffer.alloc(0));
  expect(gcmOpen(KEY, sealed)).toHaveLength(0);
  for (let length = 0; length < sealed.length; length++)
    expect(gcmOpen(KEY, sealed.subarray(0, length))).toBeUndefined();
  for (const other of [Buffer.alloc(32), KEY.subarray(1)]) expect(gcmOpen(other, sealed)).toBeUndefined();
});
