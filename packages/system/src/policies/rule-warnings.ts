/** The warnings about rules without effect, which the editor, the review and the write of a policy share. */
import { deadRuleWarnings, isDeadRule, type Policy } from "@strongroom/policy";
import { overriddenWarnings } from "./shared-folders.ts";
import { type RuleCheck, unroutedWarnings } from "./unrouted-rules.ts";

interface Asker {
  /** The text that the policy has had so far, if it is written already. */
  readonly replaced?: string | undefined;
  /** Set for a client that may not write the policy. It hears only of the mounts that this accepts, and of no share. */
  readonly shows?: ((mountPath: string) => boolean) | undefined;
}

export async function ruleWarnings(check: RuleCheck, policy: Policy, asker: Asker = {}): Promise<readonly string[]> {
  const { shows } = asker;
  const replaced = "replaced" in asker ? asker.replaced : check.services.policies.textOf(check.tx, policy.name);
  const possible = policy.rules.filter((rule) => !isDeadRule(rule));
  return [
    ...deadRuleWarnings(policy),
    ...(await unroutedWarnings(check, possible, shows ?? (() => true))),
    ...(shows === undefined ? await overriddenWarnings(check, policy, replaced) : []),
  ];
}
