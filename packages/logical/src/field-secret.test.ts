import { DEFAULT_JSON_LIMITS, parseJson } from "@strongroom/json";
import { utf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { FieldSchemas } from "./field.ts";
import { publicAddress, publicMembers, publicPem, publicValue } from "./field-secret.ts";

const FIELDS: FieldSchemas = {
  name: { type: "string", description: "" },
  data: { type: "object", secret: true, description: "" },
  settings: { type: "kv-pairs", secret: publicMembers(["bits"]), description: "" },
  config: { type: "object", members: { ttl: { type: "duration", description: "" } }, description: "" },
  batch: { type: "json", isBatch: true, description: "" },
};

describe("publicValue", () => {
  it.each<[string, unknown, unknown]>([
    ["name", "web", "web"],
    ["unknown", "s3", "(hidden)"],
    ["constructor", 3, "(hidden)"],
    ["data", { a: { b: "s3" }, gone: null }, { a: "(hidden)", gone: null }],
    ["settings", { bits: "2048", key: "s3" }, { bits: "2048", key: "(hidden)" }],
    ["settings", "bits=2048,key=s3", { bits: "2048", key: "(hidden)" }],
    ["settings", { bits: { key: "s3" } }, { bits: { key: "(hidden)" } }],
    ["settings", "s3", "(hidden)"],
    ["config", { ttl: 60, name: "s3" }, { ttl: 60, name: "(hidden)" }],
    ["batch", [{ name: "web", data: "s3" }, "s3"], [{ name: "web", data: "(hidden)" }, "(hidden)"]],
  ])("shows the public part of %s: %j", (name, given, shown) => {
    const input = parseJson(utf8(JSON.stringify(given)), DEFAULT_JSON_LIMITS).root;
    expect(publicValue(FIELDS, { name, input })).toEqual(shown);
  });
});

describe("publicAddress", () => {
  it.each([
    ["okta.com", "okta.com"],
    ["https://h/jwk/app@shop.test", "https://h/jwk/app@shop.test"],
    ["https://s3@h/in?s3==&key=s3#s3", "https://(hidden)@h/in?(hidden)&key=(hidden)"],
    ["ldap://a,ldaps://u:s,3@b", "ldap://a,ldaps://u:(hidden)@b"],
    ["https://u:s/3@h", undefined],
    ["u:s3@h", undefined],
  ])("makes %s into %s", (text, shown) => {
    expect(publicAddress(text)).toBe(shown);
  });

  it("never shows a password, whatever is around it", () => {
    const around = fc.string({ unit: fc.constantFrom(..."@:/?#&=, a".split("")), maxLength: 4 });
    fc.assert(
      fc.property(around, around, (before, after) => {
        const address = `https://u:x${before}hunter${after}@host/`;
        const isLogin = !URL.canParse(address) || new URL(address).password.includes("hunter");
        return !isLogin || publicAddress(address)?.includes("hunter") !== true;
      }),
      { seed: 1, numRuns: 500 },
    );
  });
});

describe("publicPem", () => {
  it("shows nothing of a key, also of a damaged one", () => {
    expect(publicPem("-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4\n\ns3")).toBeUndefined();
  });
});
