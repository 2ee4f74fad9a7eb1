import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type CompiledAcl, compileAcl } from "./acl.ts";
import type { AclQuery } from "./decision.ts";
import { grantsNoMore, replacementGrantsNoMore } from "./grants-no-more.ts";
import { parsePolicy } from "./parse-policy.ts";
import { NO_IDENTITY } from "./template-context.ts";

const PACER = { step: () => undefined };
const policy = (text: string) => parsePolicy("p", text);
const aclOf = (text: string) => compileAcl([policy(text)], NO_IDENTITY);
const rule = (path: string, capabilities: string, more = "") =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(" "))}\n${more} }\n`;
const gate = (groups: string, approvals = 1, { ttl = "1h", only = "" } = {}) =>
  `control_group { ttl = "${ttl}"\nfactor "f" { ${only && `controlled_capabilities = ["${only}"]`}
   identity { group_names = ${JSON.stringify(groups.split(" "))}\napprovals = ${approvals} } } }`;
const filter = (folder: string) => `list_scan_response_keys_filter_path = "${folder}/{{ .key }}"`;
const judge = (before: string, after: string) => grantsNoMore({ before: aclOf(before), after: aclOf(after) }, PACER);

describe("grantsNoMore", () => {
  it.each([
    ["control_group", gate("a"), "", "no"],
    ["control_group", gate("a", 2), gate("a"), "no"],
    ["control_group", gate("a"), gate("a b"), "no"],
    ["control_group", gate("a"), gate("a", 1, { ttl: "2h" }), "no"],
    ["control_group", gate("a"), gate("a", 1, { only: "update" }), "no"],
    ["control_group", gate("a").replace("names", "ids"), gate("a b").replace("names", "ids"), "no"],
    ["allowed_parameters", "allowed_parameters = { x = [] }", "", "no"],
    ["allowed_parameters", "allowed_parameters = { x = [] }", "allowed_parameters = { x = [], y = [] }", "no"],
    ["allowed_parameters", "allowed_parameters = { x = [1] }", "allowed_parameters = { x = [] }", "no"],
    ["allowed_parameters", 'allowed_parameters = { x = [1], "*" = [] }', 'allowed_parameters = { "*" = [] }', "no"],
    ["allowed_parameters", 'allowed_parameters = { x = ["a"] }', 'allowed_parameters = { x = ["a", "b"] }', "unknown"],
    ["denied_parameters", "denied_parameters = { x = [], y = [] }", "denied_parameters = { x = [] }", "no"],
    ["denied_parameters", 'denied_parameters = { "*" = [] }', "denied_parameters = { x = [] }", "no"],
    ["denied_parameters", "denied_parameters = { x = [[1], [2]] }", "denied_parameters = { x = [[1]] }", "unknown"],
    ["required_parameters", 'required_parameters = ["x", "y"]', 'required_parameters = ["x"]', "no"],
    ["min_wrapping_ttl", 'min_wrapping_ttl = "2s"', 'min_wrapping_ttl = "1s"', "no"],
    ["max_wrapping_ttl", 'max_wrapping_ttl = "1s"', 'max_wrapping_ttl = "2s"', "no"],
    ["list_scan_response_keys_filter_path", filter("a"), "", "no"],
  ])("sees that %s is weaker, and not the other way round: %s, then %s", async (key, strict, weak, answer) => {
    const [before = "", after = ""] = [strict, weak].map((more) => rule("a/*", "read update list sudo", more));
    expect(await judge(before, after)).toEqual({ answer, reasons: [expect.stringContaining(`${key} on a/*`)] });
    expect(await judge(after, before)).toEqual({ answer: "yes" });
  });

  it.each([
    [filter("a"), filter("b")],
    ['allowed_parameters = { x = [1], "*" = [] }', 'allowed_parameters = { x = [1], y = [], "*" = [] }'],
  ])("does not know whether %s is as strict as %s", async (...conditions) => {
    const [before = "", after = ""] = conditions.map((more) => rule("a/*", "read list", more));
    expect(await judge(before, after)).toMatchObject({ answer: "unknown" });
  });

  it("ignores a condition on a capability that it does not apply to", async () => {
    expect(await judge(rule("a", "delete", "denied_parameters = { x = [] }"), rule("a", "delete"))).toEqual({
      answer: "yes",
    });
  });

  it("finds a gain where only two patterns meet", async () => {
    const narrow = rule("a/+/c", "read");
    const verdict = await judge(narrow + rule("a/b/*", "deny"), narrow);
    expect(verdict).toEqual({ answer: "no", reasons: ["it gains read on a/b/c"] });
  });

  it("finds a gain on a folder whose name was denied", async () => {
    const below = rule("a/*", "list");
    expect(await judge(rule("a", "deny") + below, below)).toEqual({ answer: "no", reasons: ["it gains list on a/"] });
  });

  it("knows the root policy", async () => {
    const [root, all] = [compileAcl([parsePolicy("root", rule("a", "read"))], NO_IDENTITY), aclOf(rule("*", "read"))];
    expect(await grantsNoMore({ before: all, after: root }, PACER)).toMatchObject({ answer: "no" });
    expect(await grantsNoMore({ before: root, after: all }, PACER)).toEqual({ answer: "yes" });
  });

  it("does not vouch for the loss of a rule whose template has an unsafe value", async () => {
    const identity = { entity: { id: "e", name: "a+b", metadata: new Map(), aliases: new Map() }, groups: [] };
    const wide = rule("*", "read");
    const before = compileAcl([policy(wide + rule("x/{{identity.entity.name}}", "deny"))], identity);
    expect(await grantsNoMore({ before, after: aclOf(wide) }, PACER)).toMatchObject({ answer: "unknown" });
    expect(await grantsNoMore({ before, after: before }, PACER)).toEqual({ answer: "yes" });
  });

  it("says yes only if the evaluator admits no further request", async () => {
    const rules = fc.array(
      fc
        .tuple(
          fc.constantFrom("*", "a", "a/", "a*", "a/*", "a/b", "a/+", "+/b", "a/b/*", "+/+/c", "a/b/c"),
          fc.constantFrom("read", "list", "read list", "read update", "deny"),
          fc.constantFrom(
            "",
            "",
            "",
            gate("a"),
            gate("a", 1, { only: "read" }),
            'required_parameters = ["x"]',
            'allowed_parameters = { x = ["1"] }',
            'allowed_parameters = { y = [], "*" = [] }',
            'denied_parameters = { x = ["1"] }',
            'min_wrapping_ttl = "5s"',
            'max_wrapping_ttl = "5s"',
          ),
        )
        .map((parts) => rule(...parts)),
      { minLength: 1, maxLength: 3 },
    );
    const queries = ["a", "a/", "ab", "a/b", "a/b/", "a/z", "z/b", "a/b/c", "a/b/z", "z/z/c", "a/b/c/"].flatMap(
      (path) =>
        (["read", "list", "update"] as const).flatMap((operation) =>
          [{}, { wrapTtlSeconds: 1 }, { wrapTtlSeconds: 9 }].map((wrap): AclQuery => ({ path, operation, ...wrap })),
        ),
    );
    const bodies = [[], [["x", ["1"]]], [["x", ["2"]]], [["y", ["1"]]]] as [string, string[]][][];
    const admits = (acl: CompiledAcl, query: AclQuery, body: [string, string[]][]) =>
      acl.checkParameters(query, new Map(body)).outcome === "allowed";
    await fc.assert(
      fc.asyncProperty(rules, rules, rules, fc.boolean(), async (same, removed, added, adds) => {
        const [before, after] = [
          aclOf([...same, ...removed].join("")),
          aclOf([...same, ...(adds ? added : [])].join("")),
        ];
        if ((await grantsNoMore({ before, after }, PACER)).answer !== "yes") return;
        const gained = queries.filter((query) =>
          bodies.some((body) => admits(after, query, body) && !admits(before, query, body)),
        );
        expect(gained).toEqual([]);
      }),
      { numRuns: 300 },
    );
  });
});

describe("replacementGrantsNoMore", () => {
  const answerFor = async (before: string, after: string, ...others: string[]) =>
    (await replacementGrantsNoMore({ before: policy(before), after: policy(after) }, others.map(policy), PACER)).answer;
  const other = rule("other", "read");

  it("sees a specific rule that overrides the wider one of another policy", async () => {
    expect(await answerFor(rule("a/b", "list"), other, rule("a/*", "read"), other)).toBe("no");
    expect(await answerFor(rule("a/b", "list") + other, other, rule("b/*", "read"))).toBe("yes");
  });

  it.each([rule("a", "deny"), rule("a", "read", gate("g"))])(
    "counts on a policy that is written later: %s",
    async (lost) => {
      expect(await answerFor(lost + other, other)).toBe("no");
      expect(await answerFor(lost + other, lost)).toBe("yes");
    },
  );

  it("passes a doubt on", async () => {
    expect(await answerFor(rule("a", "list", filter("a")), rule("a", "list", filter("b")))).toBe("unknown");
  });
});
