import { MemoryLogicalStorage } from "@strongroom/logical/testing";
import { describe, expect, it } from "vitest";
import { ACME_SETTINGS } from "../config-row.ts";
import { isPermitted } from "./targets.ts";

const DEFAULTS = ACME_SETTINGS.read(new MemoryLogicalStorage());

// These tests compare texts and open no connection.
describe("isPermitted", () => {
  it.each([
    "127.0.0.1",
    "0.0.0.0",
    "::",
    "::1",
    "::ffff:127.0.0.1",
    "::ffff:7f00:1",
    "169.254.7.7",
    "fe80::7",
    "224.0.0.7",
  ])("excludes %s by default", (address) => {
    expect(isPermitted(address, DEFAULTS)).toBe(false);
  });

  it.each(["10.1.2.3", "192.0.2.1", "2001:db8::1"])("permits %s by default", (address) => {
    expect(isPermitted(address, DEFAULTS)).toBe(true);
  });

  it("permits only the configured ranges, without the excluded ones", () => {
    const settings = {
      ...DEFAULTS,
      challenge_permitted_ip_ranges: ["127.0.0.0/8"],
      challenge_excluded_ip_ranges: ["127.0.0.2"],
    };
    expect(["127.0.0.1", "127.0.0.2", "192.0.2.1"].filter((address) => isPermitted(address, settings))).toEqual([
      "127.0.0.1",
    ]);
  });
});
