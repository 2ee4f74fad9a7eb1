/** Tells the policy `default` as a server ships it from one that an operator has edited. */
import { BUILT_IN_POLICIES, DEFAULT_POLICY, PolicyParseError, parsePolicy } from "@strongroom/policy";

/** The path of `policy explain`, and of the reasons that the console gives for a refusal. */
export const EXPLAIN_PATH = "sys/policies/explain";
const EXPLAIN_RULE = `path "${EXPLAIN_PATH}" {\n  capabilities = ["update"]\n}\n`;

/** Rules that only some of Vault, OpenBao and Strongroom ship. */
const OPTIONAL = ["sys/renew", EXPLAIN_PATH, "sys/control-group/request"]
  .map((path) => `path "${path}" { capabilities = ["update"] }`)
  .join("\n");

/** True if a rule was added, changed or removed. Comments and order do not count. */
export function isEditedDefault(text: string): boolean {
  const optional = rulesOf(OPTIONAL);
  try {
    const shipped = rulesOf(BUILT_IN_POLICIES.get(DEFAULT_POLICY)?.text ?? "");
    const found = rulesOf(text);
    return [...shipped, ...found].some((rule) => shipped.has(rule) !== found.has(rule) && !optional.has(rule));
  } catch (error) {
    if (error instanceof PolicyParseError) return true;
    throw error;
  }
}

/**
 * Adds the rule for explanations to a policy `default` that is as another server ships it. Its copy replaces the built-in
 * one, and would otherwise take them from every token.
 */
export function withExplanations(text: string): string {
  return text.includes(EXPLAIN_PATH) || isEditedDefault(text) ? text : `${text.trimEnd()}\n\n${EXPLAIN_RULE}`;
}

function rulesOf(text: string): Set<string> {
  const rules = parsePolicy(DEFAULT_POLICY, text).rules.map((rule) => [
    rule.pattern,
    [...rule.capabilities].sort(),
    [rule.allowedParameters?.size, rule.deniedParameters?.size, rule.requiredParameters],
    [rule.minWrappingTtlSeconds, rule.maxWrappingTtlSeconds],
  ]);
  return new Set(rules.map((rule) => JSON.stringify(rule)));
}
