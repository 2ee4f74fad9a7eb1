import { type CompiledAcl, capabilitiesOf, compileAcl, NO_IDENTITY, parsePolicy } from "@strongroom/policy";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { RuleSet } from "./rule-set.ts";

type Rules = Readonly<Record<string, readonly string[]>>;

/** Compiles rules as a node does, and passes them to the console in the form of `sys/internal/ui/resultant-acl`. */
function both(rules: Rules, prefix = ""): { node: CompiledAcl; set: RuleSet } {
  const text = Object.entries(rules).map(([path, each]) => `path "${path}" { capabilities = ${JSON.stringify(each)} }`);
  const node = compileAcl([parsePolicy("some", text.join("\n"))], NO_IDENTITY, prefix);
  const paths = (isExact: boolean) =>
    Object.fromEntries(
      node.rules
        .filter(({ pattern }) => (pattern.kind === "exact") === isExact)
        .map(({ pattern, mask }) => [
          pattern.kind === "segments" ? pattern.key : pattern.literal,
          { capabilities: capabilitiesOf(mask) },
        ]),
    );
  return { node, set: new RuleSet({ root: false, exact_paths: paths(true), glob_paths: paths(false) }, prefix) };
}

const segments = (...names: string[]) =>
  fc.array(fc.constantFrom(...names), { minLength: 1, maxLength: 3 }).map((parts) => parts.join("/"));
const pattern = fc
  .tuple(segments("a", "b", "ab", "+"), fc.constantFrom("", "/", "*", "/*"))
  .map((parts) => parts.join(""))
  .filter((text) => !text.endsWith("+*"));
const rules = fc.dictionary(pattern, fc.constantFrom(["read"], ["list"], ["read", "list"], ["deny"]), {
  minKeys: 1,
  maxKeys: 8,
});

describe("RuleSet", () => {
  it("allows what the node allows, also in a namespace below the token's", () => {
    const property = fc.property(
      rules,
      segments("a", "b", "ab", "c"),
      fc.constantFrom("", "a/"),
      (given, name, prefix) => {
        const { node, set } = both(given, prefix);
        for (const [operation, path] of [
          ["read", name],
          ["read", `${name}/`],
          ["list", `${name}/`],
        ] as const) {
          expect(set.may(path, operation), `${operation} ${path}`).toBe(
            node.check({ path, operation }).outcome === "allowed",
          );
        }
      },
    );
    fc.assert(property, { seed: 45, numRuns: 2000 });
  });

  it("names the places below a folder that no other rule takes away", () => {
    const { set } = both({
      "kv/data/shop/dev/*": ["read"],
      "kv/data/shop/db": ["read"],
      "kv/data/shop/prod/*": ["deny"],
      "kv/+/pay/*": ["read"],
      "kv/data/pay/*": ["deny"],
      "kv/data/teams/+/dev/*": ["read"],
      "kv/data/tools/ci-*": ["update"],
      "kv/metadata/shop": ["list"],
    });
    expect(set.pathsBelow("kv/data/", "read")).toEqual(["shop/db", "shop/dev/", "teams/"]);
    expect(set.namesBelow("kv/data/")).toEqual(["shop/", "teams/", "tools/"]);
    expect(set.namesBelow("kv/data/teams/any/")).toEqual(["dev/"]);
    expect(set.namesBelow("kv/metadata/")).toEqual(["pay/", "shop/"]);
    expect(["shop/dev/deep/", "shop/prod/", "pay/"].map((name) => set.mayBelow(`kv/data/${name}`))).toEqual([
      true,
      false,
      false,
    ]);
  });
});
