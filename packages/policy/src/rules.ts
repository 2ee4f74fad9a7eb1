/** The part of the package that also runs in a browser: it parses rules, and finds the one that applies to a path. */
export { commonPath, Patterns, widestPattern } from "./common-paths.ts";
export { gateOf, includesGate } from "./gate.ts";
export { LIST_FILTER_KEY } from "./list-filter-key.ts";
export { MergedRule } from "./merged-rule.ts";
export { parseRules } from "./parse-rules.ts";
export { parsePattern } from "./path-pattern.ts";
export type { Capability, Gate, PathRule } from "./policy.ts";
export { mergeRules, RuleSet } from "./rule-set.ts";
export { renderLiterally, renderTemplate } from "./template.ts";
export { NO_IDENTITY, type TemplateContext } from "./template-context.ts";
