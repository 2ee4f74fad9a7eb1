import fc from "fast-check";
import { FilterParser } from "ldapts";
import { describe, expect, it } from "vitest";
import { escapeDnValue, escapeFilterValue, parseDn } from "./names.ts";

const texts = fc.string({ unit: fc.constantFrom(...'\\\0()*,=+"<>;# a0é'.split("")), minLength: 1 });

describe("escaped text", () => {
  it("is one value in a filter", () => {
    const property = fc.property(texts, (value) => {
      expect(FilterParser.parseString(`(uid=${escapeFilterValue(value)})`)).toMatchObject({ attribute: "uid", value });
    });
    fc.assert(property, { seed: 1, numRuns: 500 });
  });

  it("is one value in a distinguished name", () => {
    const property = fc.property(texts, (text) => {
      expect(parseDn(`uid=${escapeDnValue(text)},dc=org`)?.map(({ value }) => value)).toEqual([text, "org"]);
    });
    fc.assert(property, { seed: 1, numRuns: 500 });
  });
});

describe("parseDn", () => {
  it("reads both kinds of escapes, and no plain names", () => {
    expect(parseDn("CN=Zo\\C3\\AB\\, Q, OU=x")?.[0]).toEqual({ type: "CN", value: "Zoë, Q" });
    expect(["Domain Admins", "cn=a,b", "cn=a\\"].map(parseDn)).toEqual([undefined, undefined, undefined]);
  });
});
