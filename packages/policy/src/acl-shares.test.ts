import { describe, expect, it } from "vitest";
import { CompiledAcl } from "./acl.ts";
import { aclChanges } from "./acl-changes.ts";
import { gainsWithin } from "./gains.ts";
import { RuleSet } from "./rule-set.ts";
import { aclOf, FILTER, GATE, rule } from "./testing/policies.ts";

const READ = { path: "a/b", operation: "read" } as const;
const [OPEN, GATED] = [rule("a/*", "read"), rule("a/*", "read", GATE)];
const ROOT = new CompiledAcl("root");

describe("an ACL with a share", () => {
  it.each([
    ["", "a/b", "granted"],
    ["", "b", "no-rule"],
    [rule("b", "list"), "b", "missing-capability"],
    [rule("a/b", "list"), "a/b", "granted"],
    [rule("*", "deny"), "a/b", "explicit-deny"],
    [rule("a/b", "deny"), "a/bc", "granted"],
    [rule("a/b", "list", GATE), "a/b", "approval"],
    [rule("a/b", "list", GATE), "a/b/", "approval"],
    [rule("a/b/", "list", GATE), "a/b/", "approval"],
    [rule("a/b", "list", "max_wrapping_ttl = 5"), "a/b", "wrapping"],
    [rule("a/*", "list") + rule("+/b", "deny"), "a/b", "explicit-deny"],
    [rule("a/*", "list") + rule("+/b", "deny"), "a/b/", "explicit-deny"],
    [rule("a/*", "list") + rule("+/b", "deny"), "a/c", "granted"],
    [rule("a/*", "list") + rule("+/b", "read", GATE), "a/b", "approval"],
    [rule("a/*", "list") + rule("+/b", "read", GATE), "a/b/", "approval"],
    [rule("a/*", "list") + rule("+/b", "read", "max_wrapping_ttl = 5"), "a/b", "wrapping"],
    [rule("a/b", "list") + OPEN + rule("*", "deny"), "a/b", "granted"],
  ])("and %j decides a read of %s: %s", (policy, path, reason) => {
    expect(aclOf(policy, OPEN).check({ ...READ, path }).reason.type).toBe(reason);
  });

  it("shows the capabilities of both, and gets no sudo by it", () => {
    const acl = aclOf(rule("a/*", "update") + rule("b", "sudo"), OPEN);
    expect([acl.capabilities("a/b"), acl.check(READ).sudo]).toEqual([["read", "update"], false]);
    expect(acl.flattened().map(({ sources }) => sources.length)).toEqual([2, 1]);
  });

  it("shows only what the policies grant where an outranked deny stops the share", () => {
    const acl = aclOf(rule("a/*", "update") + rule("*", "deny"), OPEN);
    expect([acl, new CompiledAcl(acl.flattened())].map((each) => each.capabilities("a/b"))).toEqual([
      ["update"],
      ["update"],
    ]);
  });

  it("is weakened by the loss of an outranked gate on writes", async () => {
    const share = rule("a/*", "update");
    const acls = { before: aclOf(OPEN + rule("+/b", "update", GATE), share), after: aclOf(OPEN, share) };
    const changes = await aclChanges(acls, (path) => ({ path }), { step: () => undefined });
    expect(changes.find(({ path }) => path === "a/b")?.weakened).toMatchObject([{ condition: "control_group" }]);
  });

  it("is derived once, and leaves root as it is", () => {
    const [acl, creator] = [aclOf(OPEN), aclOf(GATED)];
    const shares = new RuleSet(creator.rules);
    expect(acl.withShares(shares)).toBe(acl.withShares(shares));
    expect(acl.withGatesOf(creator)).toBe(acl.withGatesOf(creator));
    expect(creator.withGatesOf(acl).withGatesOf(creator)).toBe(creator);
    expect(ROOT.withShares(shares).withGatesOf(creator)).toBe(ROOT);
  });
});

describe("the gate of another path", () => {
  const own = { path: "a/own", operation: "read" } as const;
  it.each([
    ["a gated policy", aclOf(GATED), true],
    ["a gate that a narrower rule lifts", aclOf(GATED + rule("a/own", "read")), false],
    ["a gate beside the own rule", aclOf(rule("a/b", "read", GATE) + rule("a/own", "read")), true],
    ["a gate of a rule that lacks the operation", aclOf(rule("a/*", "list", GATE)), false],
    ["a gated share", aclOf("", GATED), true],
    ["a gated share that is not needed", aclOf(rule("a/own", "read"), GATED), false],
    ["a narrower rule that needs a share", aclOf(GATED + rule("a/own", "list"), OPEN), true],
    ["a gated creator", aclOf(OPEN).withGatesOf(aclOf(GATED)), true],
  ])("is found or not under %s", (_, acl, isGated) => {
    expect(acl.gateOn([{ ...READ, exemptAt: own }]) !== undefined).toBe(isGated);
  });

  it("holds a request with that effect, and one whose creator would be held", () => {
    const acl = aclOf(rule("a/b", "read", GATE) + rule("z", "read", GATE) + OPEN);
    expect(acl.check({ ...own, effect: [{ ...READ, path: "a/*" }] }).reason).toMatchObject({ isShared: true });
    const child = aclOf(OPEN).withGatesOf(acl);
    expect([child.check(READ).reason.type, child.check(own).reason.type]).toEqual(["approval", "granted"]);
  });
});

describe("gainsWithin", () => {
  const BOTH = rule("a/*", "read list");
  it.each([
    [BOTH, []],
    [BOTH + rule("a/b", "deny"), ["read a/b", "list a/b/"]],
    [BOTH + rule("a/", "read"), ["list a/"]],
    [BOTH + rule("a/b", "read list", FILTER), ["list a/b/"]],
    [BOTH + rule("a/b", "read", GATE), ["read a/b at once", "list a/b/"]],
  ])("finds what a share adds to %j", async (policy, expected) => {
    const acls = { before: aclOf(policy), after: aclOf("", rule("new/*", "read list")) };
    const extent = { pattern: "a/*", movedTo: "new/", operations: ["read", "list", "update"] } as const;
    const gains = await gainsWithin(acls, extent, { step: () => undefined });
    const texts = gains.map(({ operation, path, wasGated }) => `${operation} ${path}${wasGated ? " at once" : ""}`);
    expect([...new Set(texts)]).toEqual(expected);
    expect(await gainsWithin({ ...acls, before: ROOT }, extent, { step: () => undefined })).toEqual([]);
  });
});
