import { describe, expect, it } from "vitest";
import { aclOf, FILTER, GATE, rule } from "./testing/policies.ts";

describe("the rules that decide", () => {
  it.each([
    [rule("A", "read"), "allowed"],
    [rule("a", "read") + rule("A", "list"), "allowed"],
    [rule("a", "list") + rule("A", "read"), "denied"],
    [rule("a", "read") + rule("A", "deny"), "denied"],
  ])("are those of the canonical path, unless the written one is denied: %j", (policy, outcome) => {
    expect(aclOf(policy).check({ path: "A", canonicalPath: "a", operation: "read" }).outcome).toBe(outcome);
  });

  it.each([
    ["read sudo", "read sudo", { outcome: "allowed", sudo: true }],
    ["read", "read sudo", { outcome: "allowed", sudo: false }],
    ["list", "read", { outcome: "denied" }],
    ["list", "deny", { reason: { type: "explicit-deny" } }],
  ])("must both agree on a trailing slash: %s without it, %s with it", (without, slashed, decision) => {
    const acl = aclOf(rule("a", without) + rule("a/", slashed));
    expect(acl.check({ path: "a/", operation: "read" })).toMatchObject(decision);
  });

  it.each(["a//b", "./a", "a/../b", "a/."])("are none for %s", (path) => {
    expect([path, ".a/.b"].map((each) => aclOf(rule("*", "read")).capabilities(each))).toEqual([["deny"], ["read"]]);
  });

  it("keep no condition beside a deny, and name each rule that denies", () => {
    const limits = `${GATE} allowed_parameters = { a = [] } denied_parameters = { b = [] } max_wrapping_ttl = 5`;
    const { rules, gated } = aclOf(rule("a", "read", limits) + rule("a", "deny") + rule("a", "deny"));
    expect(rules).toMatchObject([{ restrictsParameters: false, maxWrappingTtlSeconds: 0, origins: [{}, {}] }]);
    expect(gated).toEqual([]);
  });

  it("filter only lists and scans", () => {
    const acl = aclOf(rule("a/*", "list scan read", FILTER));
    const operations = ["list", "scan", "read"] as const;
    expect(operations.map((operation) => acl.listFilters({ path: "a/", operation }).length)).toEqual([1, 1, 0]);
  });

  it.each([
    [rule("*", "read"), true],
    [rule("+/b/c/d", "read"), true],
    [rule("a/b/c", "list"), false],
    [rule("*", "read") + rule("a/*", "deny"), false],
    [Array.from({ length: 100 }, (_, n) => rule(`z/${n}`, "read")).join("") + rule("a/b/c", "read"), true],
  ])("say whether anything below a folder can be read (%#)", (policy, reads) => {
    expect(aclOf(policy).readsBelow("a/b/")).toBe(reads);
  });
});
