/** The conditions that a rule puts on what it grants, and whether another rule keeps them. */
import { isDeepStrictEqual } from "node:util";
import { gateOf } from "./gate.ts";
import { LIST_FILTER_KEY } from "./list-filter-key.ts";
import type { MergedRule } from "./merged-rule.ts";
import { ANY } from "./parameter-values.ts";
import type { Capability, Factor, ParameterValue, PathRule } from "./policy.ts";

/** `unsure`: the two differ, and only a request can show which is stricter. */
type Comparison = "kept" | "weakened" | "unsure";

/** A request must meet the conditions of all rules that decide about its path. */
type Rules = readonly MergedRule[];

interface Condition {
  /** Its key in a policy. */
  readonly key: string;
  /** Undefined if the rule does not have the condition. */
  of(rule: MergedRule): unknown;
  /** `before` has the condition. */
  compare(before: MergedRule, after: Rules, capability: Capability): Comparison;
}

/** The members of a rule that say where it applies and what it grants, or that have no effect. */
type Unconditional =
  | "at"
  | "capabilities"
  | "pattern"
  | "policy"
  | "refusal"
  | "share"
  | "subscribeEventTypes"
  | "template";

const WITH_PARAMETERS: readonly Capability[] = ["create", "patch", "read", "update"];

/** A new member of `PathRule` does not compile until it is compared here. */
const CONDITIONS: Readonly<Record<Exclude<keyof PathRule, Unconditional>, Condition>> = {
  gate: {
    key: "control_group",
    of: ({ gates }) => gates,
    compare(before, after, capability) {
      const [had, has] = [gateOf([before], capability), gateOf(after, capability)];
      if (had === undefined) return "kept";
      const areKept = had.factors.every((factor) => has?.factors.some((other) => implies(other, factor)));
      return areKept && (has?.ttlSeconds ?? 0) <= had.ttlSeconds ? "kept" : "weakened";
    },
  },
  allowedParameters: condition("allowed_parameters", WITH_PARAMETERS, {
    of: ({ parameters }) => parameters.allowed,
    compare: (had, has) =>
      weakest(
        [...has].map(([name, values]) => {
          const earlier = had.get(name);
          if (earlier !== undefined) return earlier.length === 0 ? "kept" : within(values, earlier);
          if (!had.has(ANY)) return "weakened";
          // The name may be another one for a setting whose values are restricted.
          return [...had.values()].some(({ length }) => length > 0) ? "unsure" : "kept";
        }),
        has.has(ANY) && [...had].some(([name, { length }]) => length > 0 && !has.has(name)) ? "weakened" : "kept",
      ),
  }),
  deniedParameters: condition("denied_parameters", WITH_PARAMETERS, {
    of: ({ parameters }) => parameters.denied,
    compare: (had, has) =>
      weakest(
        [...(has.has(ANY) ? [] : had)].map(([name, values]) => {
          const now = has.get(name);
          return now === undefined ? "weakened" : now.length === 0 ? "kept" : within(values, now);
        }),
      ),
  }),
  requiredParameters: condition("required_parameters", WITH_PARAMETERS, {
    of: ({ parameters: { required } }) => (required.length > 0 ? required : undefined),
    compare: (had, has) => (had.every((name) => has.includes(name)) ? "kept" : "weakened"),
  }),
  minWrappingTtlSeconds: condition("min_wrapping_ttl", undefined, {
    of: (rule) => rule.minWrappingTtlSeconds || undefined,
    compare: (had, has) => (has >= had ? "kept" : "weakened"),
  }),
  maxWrappingTtlSeconds: condition("max_wrapping_ttl", undefined, {
    of: (rule) => rule.maxWrappingTtlSeconds || undefined,
    compare: (had, has) => (has <= had ? "kept" : "weakened"),
  }),
  listFilter: condition(LIST_FILTER_KEY, ["list", "scan"], {
    of: ({ listFilter }) => listFilter?.text,
    compare: (had, has) => (had === has ? "kept" : "unsure"),
  }),
};

/** A condition that lets more requests pass than it did, or may. */
export interface Weakening {
  /** Its key in a policy, such as `control_group`. */
  readonly condition: string;
  readonly capabilities: readonly Capability[];
  readonly isCertain: boolean;
}

/** Returns the conditions that are not kept for some of `capabilities`. `rulesFor` gives the rules that decide. */
export function weakenings(
  capabilities: readonly Capability[],
  rulesFor: (capability: Capability) => { readonly before: Rules; readonly after: Rules },
): readonly Weakening[] {
  const decided = capabilities.map((capability) => ({ capability, ...rulesFor(capability) }));
  return Object.values(CONDITIONS).flatMap((each) => {
    const results = decided.map(({ capability, before, after }) => {
      const having = before.filter((rule) => each.of(rule) !== undefined);
      return { capability, result: weakest(having.map((rule) => each.compare(rule, after, capability))) };
    });
    const lost = results.filter(({ result }) => result !== "kept");
    const isCertain = lost.some(({ result }) => result === "weakened");
    const names = lost.map(({ capability }) => capability);
    return lost.length === 0 ? [] : [{ condition: each.key, capabilities: names, isCertain }];
  });
}

/** Returns a text that is equal for equal conditions, and empty for none. */
export function conditionsOf(rule: MergedRule): string {
  const all = Object.values(CONDITIONS).map((each) => each.of(rule));
  if (all.every((value) => value === undefined)) return "";
  return JSON.stringify(all, (_key, value: unknown) => (value instanceof Map ? [...value] : value));
}

/** Defines a condition that one rule must keep by itself. It applies to `capabilities`, or else to all. */
function condition<T>(
  key: string,
  capabilities: readonly Capability[] | undefined,
  { of, compare }: { of: (rule: MergedRule) => T | undefined; compare: (had: T, has: T) => Comparison },
): Condition {
  return {
    key,
    of,
    compare(before, after, capability) {
      const had = of(before);
      if (had === undefined || capabilities?.includes(capability) === false) return "kept";
      const results = after.map(of).map((has) => (has === undefined ? "weakened" : compare(had, has)));
      return results.includes("kept") ? "kept" : results.includes("unsure") ? "unsure" : "weakened";
    },
  };
}

function weakest(results: readonly Comparison[], ...more: readonly Comparison[]): Comparison {
  const all = [...results, ...more];
  return all.includes("weakened") ? "weakened" : all.includes("unsure") ? "unsure" : "kept";
}

/** Whether `others` match each value that `values` match. An empty list matches any. A glob may match other spellings. */
function within(values: readonly ParameterValue[], others: readonly ParameterValue[]): Comparison {
  if (values.length === 0) return "weakened";
  const plain = new Set(others);
  const isAmong = (value: ParameterValue): boolean =>
    plain.has(value) || (typeof value === "object" && others.some((other) => isDeepStrictEqual(other, value)));
  return values.every(isAmong) ? "kept" : "unsure";
}

/** True if any approvals that satisfy `factor` also satisfy `other`. */
function implies(factor: Factor, other: Factor): boolean {
  return (
    factor.approvals >= other.approvals &&
    factor.groupNames.every((name) => other.groupNames.includes(name)) &&
    (factor.entityIds ?? []).every((id) => other.entityIds?.includes(id)) &&
    factor.groupIds.every((id) => other.groupIds.includes(id))
  );
}
