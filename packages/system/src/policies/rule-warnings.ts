/** The warnings about rules without effect, which the editor, the review and the write of a policy share. */
import { deadRuleWarnings, isDeadRule, type Policy } from "@strongroom/policy";
import { type RuleCheck, unroutedWarnings } from "./unrouted-rules.ts";

/** A client that may not write the policy hears only of the mounts that `shows` accepts. */
export async function ruleWarnings(
  check: RuleCheck,
  policy: Policy,
  shows: (mountPath: string) => boolean = () => true,
): Promise<readonly string[]> {
  const possible = policy.rules.filter((rule) => !isDeadRule(rule));
  return [...deadRuleWarnings(policy), ...(await unroutedWarnings(check, possible, shows))];
}
