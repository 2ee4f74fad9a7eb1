/** The decision of a single rule about a capability, and about the parameters of a request. */
import type { AclQuery, Decision, DecisionReason, RequestParameters } from "./decision.ts";
import type { MergedRule } from "./merged-rule.ts";
import { refuseParameters } from "./parameters.ts";
import type { Capability } from "./policy.ts";

export function decisionOf(rule: MergedRule, needed: Capability): Decision {
  const { origins: rules, minWrappingTtlSeconds, maxWrappingTtlSeconds } = rule;
  const sudo = rule.grants("sudo");
  const rest = { sudo, rules, minWrappingTtlSeconds, maxWrappingTtlSeconds };
  if (rule.grants(needed)) {
    return {
      ...rest,
      outcome: "allowed",
      reason: { type: "granted" },
      grantingPolicies: rule.grantingPolicies(needed),
    };
  }
  const reason: DecisionReason = rule.denies
    ? { type: "explicit-deny" }
    : { type: "missing-capability", capability: needed };
  return { ...rest, outcome: "denied", reason, grantingPolicies: [] };
}

export function denied(decision: Decision, reason: DecisionReason): Decision {
  return { ...decision, outcome: "denied", reason, grantingPolicies: [] };
}

export function withParameters(
  rule: MergedRule,
  granted: Decision,
  { route, captures }: AclQuery,
  parameters: RequestParameters | undefined,
): Decision {
  if (!rule.restrictsParameters) return granted;
  const refusal = refuseParameters(rule.parameters, parameters, route, captures);
  return refusal === undefined ? granted : denied(granted, refusal);
}
