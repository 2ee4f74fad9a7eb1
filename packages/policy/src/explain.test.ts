import { describe, expect, it } from "vitest";
import { explain } from "./explain.ts";
import { aclOf, FILTER, rule } from "./testing/policies.ts";

const READ = { path: "a/b/cd", operation: "read" } as const;

describe("explain", () => {
  it.each([
    [rule("*", "deny"), "not-granted", 'policy "p", line 1 (path "*") denies it'],
    ['path "*" { capabilities = [] }', "not-granted", "does not grant read"],
    [rule("*", "list"), "missing-capability", "does not grant read"],
    [rule("*", "read", "min_wrapping_ttl = 5"), "restricted", /response for at least 5s$/],
    [rule("*", "read", "max_wrapping_ttl = 5"), "restricted", /response for at most 5s$/],
  ])("shows %j only to a client that may read it", (policy, reason, text) => {
    const hidden = explain(aclOf(policy), READ, false);
    expect(hidden).toMatchObject({ reason, capability: "read", rules: [], overruled: [] });
    expect(hidden.text).not.toMatch(/policy|denies|5s/);
    expect(hidden.suggestion === undefined).toBe(reason === "restricted");
    expect(explain(aclOf(policy), READ, true).text).toMatch(text);
  });

  it.each([
    ["a/b/cd", "a/*", "exact path"],
    ["a/b/*", "+/b/cd", "comes earlier"],
    ["a/+/cd", "a/*", "ends in *"],
    ["a/+/cd", "a/+/+", "more + segments"],
    ["a/+/cd*", "a/+/c*", "shorter"],
    ["+/b/+/e", "+/+/c/e", "alphabet", "a/b/c/e"],
    ["a/", "a", "trailing slash", "a/"],
  ])("says why %s overrules %s", (winner, pattern, because, path = READ.path) => {
    const acl = aclOf([winner, pattern, "z/*", "+/z", "+/+/+/+/+", "a/b"].map((each) => rule(each, "list")).join(""));
    const { overruled } = explain(acl, { path, operation: "list" }, true);
    expect(overruled).toMatchObject([{ pattern, because: expect.stringContaining(because) }]);
  });

  it.each([
    [{ path: "a" }, "a read update"],
    [{ path: "b", sudo: true }, "b read sudo"],
    [{ path: "b/" }, "b read b/ read"],
    [{ path: "b/", operation: "list" }, "b/ list"],
    [{ path: "b/", operation: "scan" }, "b/ scan"],
    ...["", "b*", "+/b", "{{identity.entity.id}}", "{{", "shut"].map((path) => [{ path }, undefined] as const),
  ] as const)("suggests no more than is needed for %j", (query, words) => {
    const { suggestion } = explain(aclOf(rule("a", "update") + rule("shut", "deny")), { ...READ, ...query }, true);
    expect(suggestion?.match(/".*?"/g)?.join(" ").replaceAll('"', "")).toBe(words);
  });

  it.each([
    [rule("kv/a", "read"), "kv/data/a", ["KV version 2"]],
    [rule("kv/a", "read"), "kv/other/a", []],
    [rule("kv/*", "read"), "kv", ["below the path"]],
    [rule("kv/*", "list"), "kv", []],
    [rule("kv/x", "read"), "kv", []],
  ])("hints at a mistake in %j for %s: %j", (policy, path, hints) => {
    expect(explain(aclOf(policy), { ...READ, path }, false).hints).toEqual(
      hints.map((hint) => expect.stringContaining(hint)),
    );
  });

  it.each([true, false])("quotes a filter only if the client may read it: %s", (mayRead) => {
    const { hints } = explain(aclOf(rule("*", "list", FILTER)), { path: "a/", operation: "list" }, mayRead);
    expect(hints.map((hint) => hint.includes(".key"))).toEqual([mayRead]);
  });
});
