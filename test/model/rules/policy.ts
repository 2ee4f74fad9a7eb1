/** Vault's rules for policies, for exact paths and a trailing `*`. It shares no code with `@strongroom/policy`. */

export type Capability = "create" | "read" | "update" | "patch" | "delete" | "list" | "recover" | "sudo" | "deny";

export interface Rule {
  readonly pattern: string;
  readonly capabilities: readonly Capability[];
  /** A read needs one approval from this group. */
  readonly approvers?: string | undefined;
}

export function grants(rules: readonly Rule[], capability: Capability, path: string): boolean {
  return capabilitiesAt(rules, path).includes(capability) && !denies(rules, path);
}

export function denies(rules: readonly Rule[], path: string): boolean {
  return capabilitiesAt(rules, path).includes("deny");
}

/** No other rule with the same pattern lifts a gate. */
export function gatesRead(rules: readonly Rule[], path: string): boolean {
  return rulesAt(rules, path).some(({ approvers }) => approvers !== undefined);
}

export function policyText(rules: readonly Rule[]): string {
  return rules
    .map((rule) => `path "${rule.pattern}" { capabilities = ${JSON.stringify(rule.capabilities)} ${gateText(rule)} }`)
    .join("\n");
}

function gateText({ approvers }: Rule): string {
  const factor = `controlled_capabilities = ["read"] identity { group_names = ["${approvers}"] approvals = 1 }`;
  return approvers === undefined ? "" : `control_group = { ttl = "30d" factor "one" { ${factor} } }`;
}

function capabilitiesAt(rules: readonly Rule[], path: string): readonly Capability[] {
  return rulesAt(rules, path).flatMap(({ capabilities }) => capabilities);
}

/** The most specific pattern decides, and the rules with that pattern add up. */
function rulesAt(rules: readonly Rule[], path: string): readonly Rule[] {
  const matching = rules.filter(({ pattern }) => matches(pattern, path));
  const best = Math.max(...matching.map(specificity));
  return matching.filter((rule) => specificity(rule) === best);
}

function matches(pattern: string, path: string): boolean {
  return pattern.endsWith("*") ? path.startsWith(pattern.slice(0, -1)) : path === pattern;
}

function specificity({ pattern }: Rule): number {
  return pattern.endsWith("*") ? pattern.length : Number.POSITIVE_INFINITY;
}
