/** The part of the package that also runs in a browser: it finds the rule that applies to a path. */
export type { MergedRule } from "./merged-rule.ts";
export type { Capability, PathRule } from "./policy.ts";
export { mergeRules, RuleSet } from "./rule-set.ts";
