/** Vault's rules for policies, for exact paths and a trailing `*`. It shares no code with `@strongroom/policy`. */

export type Capability = "create" | "read" | "update" | "patch" | "delete" | "list" | "recover" | "sudo" | "deny";

export interface Rule {
  readonly pattern: string;
  readonly capabilities: readonly Capability[];
}

export function grants(rules: readonly Rule[], capability: Capability, path: string): boolean {
  return capabilitiesAt(rules, path).includes(capability) && !denies(rules, path);
}

export function denies(rules: readonly Rule[], path: string): boolean {
  return capabilitiesAt(rules, path).includes("deny");
}

export function policyText(rules: readonly Rule[]): string {
  return rules
    .map(({ pattern, capabilities }) => `path "${pattern}" { capabilities = ${JSON.stringify(capabilities)} }`)
    .join("\n");
}

/** The most specific pattern decides, and the rules with that pattern add up. */
function capabilitiesAt(rules: readonly Rule[], path: string): readonly Capability[] {
  const matching = rules.filter(({ pattern }) => matches(pattern, path));
  const best = Math.max(...matching.map(specificity));
  return matching.filter((rule) => specificity(rule) === best).flatMap(({ capabilities }) => capabilities);
}

function matches(pattern: string, path: string): boolean {
  return pattern.endsWith("*") ? path.startsWith(pattern.slice(0, -1)) : path === pattern;
}

function specificity({ pattern }: Rule): number {
  return pattern.endsWith("*") ? pattern.length : Number.POSITIVE_INFINITY;
}
