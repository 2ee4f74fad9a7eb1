import { describe, expect, it } from "vitest";
import { caOverHttp, caOverRemoteHttp, findUnusedCa } from "./unused-ca.ts";

describe("findUnusedCa", () => {
  it("names the first CA that a connection would not use, and its remedy", () => {
    const uses = [
      caOverHttp({ a: "pem" }, "url", "https://a.test"),
      caOverHttp({ b: "", c: "pem" }, "url", " HTTP://a.test"),
    ];
    expect(findUnusedCa(uses)).toBe("c would not protect the connection: use https:// in url, or remove c");
  });

  it("accepts a plain connection without a CA", () => {
    expect(findUnusedCa([caOverHttp({ a: "", b: undefined }, "url", "http://a.test")])).toBeUndefined();
  });

  it.each([
    ["http://127.0.0.1:8100", true],
    ["http://[::1]:8100", true],
    ["http://localhost", true],
    ["http://127.0.0.1.a.test", false],
    ["http://a.test", false],
  ])("exempts only this machine for a program: %s", (address, passes) => {
    expect(findUnusedCa([caOverRemoteHttp({ ca: "pem" }, "url", address)]) === undefined).toBe(passes);
  });
});
