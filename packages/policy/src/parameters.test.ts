import { type FieldSchemas, parseJson } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { compileAcl } from "./acl.ts";
import type { DeclaredFields } from "./decision.ts";
import { parsePolicy } from "./parse-policy.ts";
import { NO_IDENTITY } from "./template-context.ts";

const description = "";
const FIELDS: FieldSchemas = {
  token_policies: { type: "comma-string-slice", namesPolicies: true, aliases: ["policies"], description },
  policies: { type: "comma-string-slice", namesPolicies: true, description },
  token_ttl: { type: "duration", aliases: ["ttl"], description },
  ttl: { type: "json", meaning: "seconds", description },
  exportable: { type: "bool", description },
  bits: { type: "int", description },
  name: { type: "string", meaning: "loose-name", meaningVaries: true, description },
  users: { type: "string", meaning: "comma-separated", size: "large", description },
  statements: { type: "string-slice", description },
  meta: { type: "kv-pairs", description },
  config: { type: "object", members: { ttl: { type: "duration", description } }, description },
  vhosts: { type: "json", meaning: "document", description },
  preset: { type: "string", derives: ["bits"], description },
  context: { type: "string", description },
  batch_input: { type: "json", isBatch: true, description },
};

type Json = Readonly<Record<string, unknown>>;

function reasonOf(rule: Json, body: Json, route: DeclaredFields = { fields: FIELDS }): string {
  const policy = parsePolicy("p", JSON.stringify({ path: { a: { capabilities: ["update"], ...rule } } }));
  const parameters = parseJson(utf8(JSON.stringify(body))).object();
  return compileAcl([policy], NO_IDENTITY).checkParameters({ path: "a", operation: "update", route }, parameters).reason
    .type;
}

type Row = readonly [name: string, rule: readonly unknown[], matching: readonly unknown[], others: readonly unknown[]];

describe("denied parameters", () => {
  it.each<Row>([
    ["token_policies", ["admin"], ["Admin", " admin", "default,admin", ["a", "ADMIN "]], ["admins", [], null]],
    ["token_policies", [" Admin"], ["admin"], ["a"]],
    ["token_policies", [["a", "b"]], ["b,a", ["c", "A", "b"]], ["a", "b,c"]],
    ["token_policies", ["adm*"], ["a,Admin"], ["a,badmin"]],
    ["token_policies", [""], [[], null, " ", ","], ["a"]],
    ["exportable", [true], ["1", "t", 1, "True"], [false, "0", null]],
    ["exportable", ["true"], [true], [false]],
    ["bits", [1024], ["1024"], [2048]],
    ["token_ttl", ["1h"], [3600, "60m", "3600.5s"], ["61m"]],
    ["token_ttl", ["1*"], ["1h"], ["3m"]],
    ["ttl", [0], ["", "0s"], [1]],
    ["name", ["Ada"], ["ada", "A\u00adDA"], ["adam"]],
    ["users", ["root"], ["a, root", `${"a,".repeat(20_000)}root`], ["Root"]],
    ["statements", ["DROP*"], [["SELECT 1", "DROP x"]], ["SELECT 1, DROP"]],
    ["meta", [{ a: "1" }], ["b=2,a=1", [{ a: 1 }], { a: true }], [{ a: "2" }, { b: "1" }]],
    ["meta", ["team*"], [{ team: "a" }, "role=b,teams=a"], [{ role: "team" }]],
    ["config", [{ ttl: "1h" }], [{ ttl: 3600, other: 1 }, [{ ttl: "60m" }]], [{ ttl: 60 }, {}]],
    ["vhosts", [{ a: 1, b: 2 }], ['{ "b": 2, "a": 1.0 }'], [{ a: 1 }]],
  ])("%s = %j stops every spelling, and no other value", (name, values, matching, others) => {
    const reason = (value: unknown): string => reasonOf({ denied_parameters: { [name]: values } }, { [name]: value });
    expect(matching.filter((value) => reason(value) !== "parameter-denied")).toEqual([]);
    expect(others.filter((value) => reason(value) !== "granted")).toEqual([]);
  });

  it("still stop whatever they stop when values are compared as written", () => {
    const text = fc.constantFrom(..."a|A| a|a,b|b, a||*|a*|*b|*,*|1|t|60|1m|a=1|a=1,b=2|YQ==|{}".split("|"));
    const scalar = fc.oneof(text, fc.boolean(), fc.constantFrom(0, 1, 60, 1.5));
    const map = fc.dictionary(fc.constantFrom("a", "b", "ttl"), scalar);
    const value = fc.oneof(scalar, fc.array(scalar, { maxLength: 2 }), map);
    const name = fc.constantFrom(...Object.keys(FIELDS), "other");
    let denials = 0;
    const stays = fc.property(name, fc.array(value, { maxLength: 3 }), value, fc.nat(5), (key, values, other, pick) => {
      const [rule, body] = [{ denied_parameters: { [key]: values } }, { [key]: values[pick] ?? other }];
      if (reasonOf(rule, body, { fields: {} }) === "granted") return;
      denials++;
      expect(reasonOf(rule, body)).toBe("parameter-denied");
      expect(reasonOf(rule, body, { fields: FIELDS, emptyIsAbsent: true })).toBe("parameter-denied");
    });
    fc.assert(stays, { seed: 1, numRuns: 2000 });
    expect(denials).toBeGreaterThan(500);
  });
});

describe("allowed parameters", () => {
  it.each<Row>([
    ["token_policies", ["team-*"], ["Team-a", "team-a, team-b", ["team-a"]], ["team-a,admin", ["team-a,admin"]]],
    ["token_policies", ["a", "b"], ["a,b", ["B"]], ["", [], null, "a,c"]],
    ["token_policies", ["a", []], ["", [], null], ["b"]],
    ["token_policies", [["a", "b"], ["c"]], ["b,a", "c"], ["a", "a,b,c"]],
    ["token_policies", [["*"]], ["*"], ["a"]],
    ["token_policies", ["*"], ["a,b", []], []],
    ["token_ttl", ["1h"], [3600], [60, null]],
    ["token_ttl", ["1*"], ["1h"], ["3m"]],
    ["name", ["ada"], ["ada"], ["Ada"]],
    ["users", ["app-*"], ["app-a,app-b"], ["app-a,root", ","]],
    ["meta", ["team=*"], [{ team: "a" }], ["team=a,role=b", { "team=a": "b" }, {}]],
    ["config", [{ ttl: "1h" }], [{ ttl: 3600 }], [{ ttl: 3600, other: 1 }, {}]],
  ])("%s = %j allows each listed element, and nothing else", (name, values, matching, others) => {
    const reason = (value: unknown): string => reasonOf({ allowed_parameters: { [name]: values } }, { [name]: value });
    expect(matching.filter((value) => reason(value) !== "granted")).toEqual([]);
    expect(others.filter((value) => reason(value) !== "parameter-not-allowed")).toEqual([]);
  });

  it("allow a list of policies exactly if each name is allowed and none denied, however it is written", () => {
    const names = fc.subarray(["a", "b", "c", "d"], { minLength: 1 });
    const spelling = fc.constantFrom<(list: string[]) => unknown>(
      (list) => list,
      (list) => list.join(" , ").toUpperCase(),
      (list) => ["", ...list.map((name) => ` ${name}`).reverse()],
    );
    const field = fc.constantFrom("policies", "token_policies");
    const agrees = fc.property(names, names, names, spelling, field, (allowed, denied, sent, spell, name) => {
      const rule = { allowed_parameters: { token_policies: allowed }, denied_parameters: { policies: denied } };
      const expected = sent.every((each) => allowed.includes(each) && !denied.includes(each));
      expect(reasonOf(rule, { [name]: spell(sent) }) === "granted").toBe(expected);
    });
    fc.assert(agrees, { seed: 1, numRuns: 500 });
  });

  it("refuse a list that is too long to try all patterns on", () => {
    const many = (count: number, suffix: string): string[] => Array.from({ length: count }, (_, i) => `p${i}${suffix}`);
    const rule = { allowed_parameters: { policies: many(1000, "*") } };
    expect(reasonOf(rule, { policies: many(100, "") })).toBe("granted");
    expect(reasonOf(rule, { policies: many(10_000, "") })).toBe("parameter-not-allowed");
  });
});

describe("a line for one name of a setting", () => {
  const rule = { allowed_parameters: { token_policies: ["a"], token_ttl: ["1h"], "*": [] } };

  it("applies to the other name", () => {
    expect(reasonOf(rule, { policies: "admin" })).toBe("parameter-not-allowed");
    expect(reasonOf(rule, { policies: null })).toBe("parameter-not-allowed");
    expect(reasonOf(rule, { token_ttl: "1h", ttl: "2h" })).toBe("parameter-not-allowed");
    expect(reasonOf({ denied_parameters: { ttl: [] } }, { token_ttl: 1 })).toBe("parameter-denied");
  });

  it("lets a client send null for the name that it does not use", () => {
    expect(reasonOf(rule, { token_policies: "a", policies: null, ttl: null })).toBe("granted");
  });
});

describe("required parameters", () => {
  it("are missing if the handler gets no value", () => {
    const rule = { required_parameters: ["token_ttl"] };
    expect(reasonOf(rule, { ttl: 1 })).toBe("granted");
    expect(reasonOf(rule, { token_ttl: null })).toBe("parameter-missing");
    expect(reasonOf(rule, { token_ttl: "" }, { fields: FIELDS, emptyIsAbsent: true })).toBe("parameter-missing");
  });
});

describe("the items of a batch", () => {
  it("are restricted by the lines for their fields", () => {
    const rule = { allowed_parameters: { context: ["YQ=="], batch_input: [] } };
    const item = { context: "YQ==", plaintext: "eA==" };
    expect(reasonOf(rule, { batch_input: [item] })).toBe("granted");
    expect(reasonOf(rule, { batch_input: [item, { context: "Yg==" }] })).toBe("parameter-not-allowed");
  });
});

describe("a field from which the handler derives another", () => {
  it("is refused by a rule about the other, unless the rule allows it by name", () => {
    const reason = (rule: Json) => reasonOf(rule, { preset: "weak" });
    expect(reason({ denied_parameters: { bits: [1024] } })).toBe("parameter-not-allowed");
    expect(reason({ allowed_parameters: { bits: [4096], "*": [] } })).toBe("parameter-not-allowed");
    expect(reason({ allowed_parameters: { bits: [4096], preset: [] } })).not.toMatch(/^parameter/);
    expect(reason({ denied_parameters: { exportable: [] } })).not.toMatch(/^parameter/);
  });
});

describe("the values of a rule", () => {
  it.each<[Json, Json, string]>([
    [{ users: ["a*,b"] }, { users: "ax,b,c" }, "parameter-denied"],
    [{ users: ["a*,b"] }, { users: "b,c" }, "granted"],
    [{ context: ["*b*"] }, { context: "abc" }, "parameter-denied"],
    [{ context: ["*b"] }, { context: "abc" }, "granted"],
    [{ context: [] }, { other: [{ context: "a" }], batch_input: { context: "a" } }, "granted"],
  ])("deny %j in %j: %s", (denied_parameters, body, reason) => {
    expect(reasonOf({ denied_parameters }, body)).toBe(reason);
  });

  it("are searched in at most 32 MiB of text", () => {
    const denied_parameters = { other: Array.from({ length: 1024 }, (_, n) => `*${n}*`) };
    // Each pattern reads the text, and costs one character itself.
    const reasons = [32_767, 32_768].map((length) => reasonOf({ denied_parameters }, { other: "x".repeat(length) }));
    expect(reasons).toEqual(["granted", "parameter-not-allowed"]);
  });

  it.each([
    ["ttl = [5]", "5", "allowed"],
    ["ttl = [5]", "6", "denied"],
    ["bits = []", "6", "allowed"],
  ])("apply to a parameter in the path: %s with %s is %s", (line, value, outcome) => {
    const policy = parsePolicy("p", `path "a" { capabilities = ["read"] allowed_parameters = { ${line} } }`);
    const query = {
      path: "a",
      operation: "read",
      route: { fields: FIELDS },
      captures: new Map([["token_ttl", value]]),
    } as const;
    expect(compileAcl([policy], NO_IDENTITY).checkParameters(query, undefined).outcome).toBe(outcome);
  });
});
