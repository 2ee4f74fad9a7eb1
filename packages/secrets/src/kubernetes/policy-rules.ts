/** The RBAC rules of generated roles. */
import { isRecord, isTextList, parseManifest } from "@strongroom/cloud/kubernetes";
import { invalidField } from "@strongroom/logical";

export interface PolicyRules {
  /** As the operator wrote them. */
  readonly text: string;
  readonly list: readonly object[];
}

export const NO_RULES: PolicyRules = { text: "", list: [] };

const MEMBERS = ["verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs"];

/**
 * Parses the rules of a Kubernetes role. Throws `LogicalError` for invalid ones, also for an unknown member: Kubernetes
 * would ignore a mistyped `resourceNames`, and allow all.
 */
export async function parseRules(text: string): Promise<PolicyRules> {
  if (text === "") return NO_RULES;
  const { rules } = await parseManifest(text, { field: "generated_role_rules" });
  if (Array.isArray(rules) && rules.every(isRule)) return { text, list: rules };
  throw invalidField(`generated_role_rules must have a list "rules", each with lists of ${MEMBERS.join(", ")}`);
}

function isRule(rule: unknown): rule is object {
  return isRecord(rule) && Object.entries(rule).every(([name, value]) => MEMBERS.includes(name) && isTextList(value));
}
