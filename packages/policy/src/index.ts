/**
 * Policies: the language (HCL and JSON), the evaluator, and its explanations. A library without storage or requests:
 * `parsePolicy` turns a text into a policy, and `compileAcl` turns policies and an identity into an ACL, which decides.
 */
export { allGrant, CompiledAcl, compileAcl, NEEDED, ROOT_POLICY } from "./acl.ts";
export { type AclChange, aclChanges } from "./acl-changes.ts";
export {
  BUILT_IN_POLICIES,
  DEFAULT_POLICY,
  isAllowedByPatterns,
  isImmutablePolicy,
  LOCAL_ADMINISTRATOR_POLICY,
} from "./built-in-policies.ts";
export { commonPath, Patterns, widestPattern } from "./common-paths.ts";
export { conditionsOf } from "./conditions.ts";
export { deadRuleWarnings, isDeadRule } from "./dead-rules.ts";
export type { Acl, AclOperation, AclQuery, Decision, EffectPath } from "./decision.ts";
export { MixedRootPolicyError, PolicyParseError } from "./errors.ts";
export type { Explanation } from "./explain.ts";
export { explain, explainOpen } from "./explain.ts";
export { formatPolicy } from "./format-policy.ts";
export { type Gain, gainsWithin, type SharedOperation } from "./gains.ts";
export { describeFactors, gateOf, includesGate, joinedGate } from "./gate.ts";
export { grantsNoMore, replacementGrantsNoMore } from "./grants-no-more.ts";
export { ListFilter } from "./list-filter.ts";
export { LIST_FILTER_KEY } from "./list-filter-key.ts";
export { capabilitiesOf, MergedRule } from "./merged-rule.ts";
export { parsePolicy } from "./parse-policy.ts";
export { generatePassword, parsePasswordPolicy } from "./password-policy.ts";
export { matchesPattern, type PathPattern, parsePattern } from "./path-pattern.ts";
export type {
  Capability,
  Factor,
  Gate,
  ParameterValue,
  ParameterValues,
  PathRule,
  Policy,
  ShareHolder,
} from "./policy.ts";
export { CAPABILITIES } from "./policy.ts";
export { isPlainPolicyName, requirePlainPolicyName, requirePolicyName } from "./policy-name.ts";
export { mergeRules, RuleSet } from "./rule-set.ts";
export type { TemplateSelector } from "./template.ts";
export { parseTemplate, renderLiterally, renderTemplate, resolveSelector } from "./template.ts";
export type { TemplateAlias, TemplateContext, TemplateEntity, TemplateGroup } from "./template-context.ts";
export { NO_IDENTITY } from "./template-context.ts";
