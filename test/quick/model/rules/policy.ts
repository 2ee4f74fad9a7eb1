/** Vault's rules for policies, for exact paths and a trailing `*`. It shares no code with `@strongroom/policy`. */

export type Capability = "create" | "read" | "update" | "patch" | "delete" | "list" | "recover" | "sudo" | "deny";

export interface Rule {
  readonly pattern: string;
  readonly capabilities: readonly Capability[];
  /** These capabilities need one approval from this group. */
  readonly gate?: { readonly approvers: string; readonly capabilities: readonly Capability[] } | undefined;
  /** The rule of a share. It adds to the others, wherever it matches. */
  readonly adds?: true;
}

export function grants(rules: readonly Rule[], capability: Capability, path: string): boolean {
  return (
    (capabilitiesAt(rules, path).includes(capability) ||
      sharesAt(rules, path).some(({ capabilities }) => capabilities.includes(capability))) &&
    !denies(about(rules, capability), path)
  );
}

export function denies(rules: readonly Rule[], path: string): boolean {
  return capabilitiesAt(rules, path).includes("deny");
}

/** No other rule with the same pattern lifts a gate. That of a share holds only what no policy grants. */
export function gates(rules: readonly Rule[], capability: Capability, path: string): boolean {
  const shared = capabilitiesAt(rules, path).includes(capability) ? [] : sharesAt(rules, path);
  const outranked = shared.length === 0 ? [] : rulesAt(about(rules, capability), path);
  return [...rulesAt(rules, path), ...outranked, ...shared].some(({ gate }) => gate?.capabilities.includes(capability));
}

export function policyText(rules: readonly Rule[]): string {
  return rules
    .map((rule) => `path "${rule.pattern}" { capabilities = ${JSON.stringify(rule.capabilities)} ${gateText(rule)} }`)
    .join("\n");
}

function gateText({ gate }: Rule): string {
  if (gate === undefined) return "";
  const identity = `identity { group_names = ["${gate.approvers}"] approvals = 1 }`;
  const factor = `controlled_capabilities = ${JSON.stringify(gate.capabilities)} ${identity}`;
  return `control_group = { ttl = "30d" factor "one" { ${factor} } }`;
}

/** Leaves out the patterns whose rules neither grant nor deny the capability. */
function about(rules: readonly Rule[], capability: Capability): readonly Rule[] {
  const speaking = rules.filter(
    ({ capabilities, adds }) => !adds && (capabilities.includes(capability) || capabilities.includes("deny")),
  );
  return rules.filter(({ pattern }) => speaking.some((each) => each.pattern === pattern));
}

function capabilitiesAt(rules: readonly Rule[], path: string): readonly Capability[] {
  return rulesAt(rules, path).flatMap(({ capabilities }) => capabilities);
}

/** The most specific pattern decides, and the rules with that pattern add up. */
function rulesAt(rules: readonly Rule[], path: string): readonly Rule[] {
  const matching = rules.filter(({ pattern, adds }) => !adds && matches(pattern, path));
  const best = Math.max(...matching.map(specificity));
  return matching.filter((rule) => specificity(rule) === best);
}

function sharesAt(rules: readonly Rule[], path: string): readonly Rule[] {
  return rules.filter(({ pattern, adds }) => adds && matches(pattern, path));
}

function matches(pattern: string, path: string): boolean {
  return pattern.endsWith("*") ? path.startsWith(pattern.slice(0, -1)) : path === pattern;
}

function specificity({ pattern }: Rule): number {
  return pattern.endsWith("*") ? pattern.length : Number.POSITIVE_INFINITY;
}
