import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BLOCK_BYTES, lengthBeforeZeros } from "./zeros.ts";

describe("lengthBeforeZeros", () => {
  it("ends after the last byte that is not zero", () => {
    const size = fc.oneof(fc.nat(20), fc.nat(3 * BLOCK_BYTES), fc.constantFrom(BLOCK_BYTES - 1, BLOCK_BYTES));
    fc.assert(
      fc.property(size, size, (length, zeros) => {
        const bytes = new Uint8Array(length + zeros);
        if (length > 0) bytes[length - 1] = 1;
        expect(lengthBeforeZeros(bytes)).toBe(length);
      }),
    );
  });
});
