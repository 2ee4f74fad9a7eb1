import { describe, expect, it } from "vitest";
import { decrypt } from "./encryption.ts";

/** MIT Kerberos has encrypted so many letters x, with a key whose bytes are all 7. */
const SEALED = [
  [17, 16, "ticket", 1, "x6bdRCkftv2nXED+RVuRtkcWNpvj3kAwDBvSbOw="],
  [18, 32, "authenticator", 16, "lLc1YLt5TB6s9FfZCo8gml+G+fyrNcQYa7yJ3Wrjek/7I0ZimroF4gtPmJw="],
  [19, 16, "authenticator", 17, "KWWC434nkruEjhEp9UPSOiMs+3AgsNmPMaW4880lBCi9/OfCTfzRdbmBC3W8uWFBcw=="],
  [20, 32, "ticket", 15, "a2LpZlPkmvqdlTKQ3CnYb+53mcpHO2weXp2b8YkVn8dJhL94BqliU0IyximUHlwg08zPZm0RyA=="],
] as const;

describe.each(SEALED)("a message of the encryption type %i", (type, keyBytes, usage, length, base64) => {
  const [key, sealed] = [{ type, bytes: Buffer.alloc(keyBytes, 7) }, Buffer.from(base64, "base64")];

  it("is decrypted only with its key and for its usage", () => {
    expect(decrypt(key, usage, sealed)).toEqual(Buffer.alloc(length, "x"));
    expect(decrypt(key, usage === "ticket" ? "authenticator" : "ticket", sealed)).toBe(undefined);
    for (const other of [{ bytes: Buffer.alloc(keyBytes, 8) }, { bytes: Buffer.alloc(5) }, { type: 23 }])
      expect(decrypt({ ...key, ...other }, usage, sealed)).toBe(undefined);
  });

  it("is refused if any byte is changed or missing", () => {
    for (const [at, byte] of sealed.entries()) {
      expect(decrypt(key, usage, sealed.with(at, byte ^ 1))).toBe(undefined);
      expect(decrypt(key, usage, sealed.subarray(0, at))).toBe(undefined);
    }
  });
});
