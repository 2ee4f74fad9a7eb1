import { describe, expect, it } from "vitest";
import { withUrlSafeOcsp } from "./pki-protocols.ts";

const START = `/v1/pki/ocsp/M${"A".repeat(80)}`;

describe("withUrlSafeOcsp", () => {
  it("replaces encoded and doubled slashes", () => {
    expect(withUrlSafeOcsp(`${START}%2Fa%2B%3D`)).toBe(`${START}_a%2B%3D`);
    expect(withUrlSafeOcsp(`${START}//a/b`)).toBe(`${START}__a_b`);
  });

  it.each([`${START}/a`, `${START}%2F..`, "/v1/secret/ocsp/Mine%2Fa", `/v1/a?b=${START}//`])("keeps %s", (target) => {
    expect(withUrlSafeOcsp(target)).toBe(target);
  });
});
