/** Endpoints that take no policy, such as logins and `sys/batch-read`: what answers about policies say of them. */
import { type Target, takesPolicy } from "@strongroom/core/endpoint";
import { OPERATIONS, type Operation } from "@strongroom/logical";
import type { PathRule, Policy } from "@strongroom/policy";

const MAX_WARNINGS = 10;

/** Adds the operations of `target` that need no policy to the capabilities that policies grant. */
export function withOpenOperations(granted: readonly string[], target: Target | undefined): readonly string[] {
  const open = openOperations(target);
  if (open.length === 0 || granted[0] === "root") return granted;
  return [...new Set([...granted.filter((name) => name !== "deny"), ...open])].sort();
}

/** One sentence for each rule that restricts such an endpoint. `targetOf` finds the endpoint of a rule's pattern. */
export function openRuleWarnings(
  { rules }: Policy,
  targetOf: (pattern: string) => Target | undefined,
): readonly string[] {
  const warnings: string[] = [];
  for (const rule of rules.filter(restricts)) {
    const target = targetOf(rule.pattern);
    const open = openOperations(target);
    if (open.length === 0) continue;
    const checkedAs = target?.kind === "system" ? target.declared?.checkedAs : undefined;
    const reason = checkedAs === undefined ? "the endpoint takes no policy" : `the rules for ${checkedAs} decide`;
    const place = `line ${rule.at.line}: path ${JSON.stringify(rule.pattern)}`;
    if (warnings.push(`${place} does not restrict ${open.join(", ")}: ${reason}`) === MAX_WARNINGS) break;
  }
  return warnings;
}

function openOperations(target: Target | undefined): readonly Operation[] {
  const served = target?.match?.route.operations;
  return OPERATIONS.filter((operation) => served?.[operation] !== undefined && !takesPolicy(target, operation));
}

function restricts(rule: PathRule): boolean {
  const hasParameters = (rule.allowedParameters ?? rule.deniedParameters ?? rule.requiredParameters[0]) !== undefined;
  return rule.capabilities.has("deny") || hasParameters || rule.minWrappingTtlSeconds + rule.maxWrappingTtlSeconds > 0;
}
