/** The warnings about rules without effect, which the editor, the review and the write of a policy share. */
import { deadRuleWarnings, isDeadRule, type Policy } from "@strongroom/policy";
import { type RuleCheck, unroutedWarnings } from "./unrouted-rules.ts";

interface Asker {
  /** Set for a client that may not write the policy. It hears only of the mounts that this accepts. */
  readonly shows?: ((mountPath: string) => boolean) | undefined;
}

export async function ruleWarnings(check: RuleCheck, policy: Policy, asker: Asker = {}): Promise<readonly string[]> {
  const { shows } = asker;
  const possible = policy.rules.filter((rule) => !isDeadRule(rule));
  return [...deadRuleWarnings(policy), ...(await unroutedWarnings(check, possible, shows ?? (() => true)))];
}
