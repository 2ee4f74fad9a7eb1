import { describe, expect, it } from "vitest";
import { withoutPaths, withoutTokens } from "./redact.ts";

describe("withoutPaths", () => {
  it.each([
    ["/v1/secret", "/v1/secret"],
    ["/v1/secret/data/payroll", "/v1/secret/[redacted]"],
    ["/v1/sys/health", "/v1/sys/health"],
    ["/v1/sys/leases/revoke/db/creds/1", "/v1/sys/leases/[redacted]"],
    ["/v1/auth/userpass/login/ann", "/v1/auth/userpass/[redacted]"],
  ])("shows %s as %s", (path, shown) => {
    expect(withoutPaths({ id: { request_path: path, request_method: "GET" } })).toEqual({
      id: { request_path: shown, request_method: "GET" },
    });
  });
});

describe("withoutTokens", () => {
  it("replaces the command's own token in any form, unless it is as short as a word", () => {
    expect(withoutTokens("a 8-letter token", "8-letter")).toBe("a [redacted] token");
    expect(withoutTokens("the root namespace", "root")).toBe("the root namespace");
    expect(withoutTokens(`hvb.${"a".repeat(20)} and hvs.short`, undefined)).toBe("[redacted] and hvs.short");
  });
});
