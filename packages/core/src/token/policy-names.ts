/** Policy names as tokens store them: in canonical form, sorted, without duplicates. */
import { canonicalPolicyName, LogicalError } from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";

export const DEFAULT_POLICY = "default";
export const WRAPPING_POLICY = "response-wrapping";

/**
 * Normalises before any decision by name: "ROOT" and " root" are root. `root` makes all others redundant. Throws
 * `LogicalError` for policies that only response wrapping can assign.
 */
export function cleanPolicies(
  names: readonly string[],
  addDefault: boolean,
  refusal?: { readonly subcode: string },
): readonly string[] {
  const clean = new Set<string>();
  for (const name of names) {
    const canonical = canonicalPolicyName(name);
    if (canonical !== "") clean.add(canonical);
  }
  if (clean.has(ROOT_POLICY)) return [ROOT_POLICY];
  if (clean.has(WRAPPING_POLICY)) {
    throw new LogicalError("invalid_request", `cannot assign policy "${WRAPPING_POLICY}"`, refusal);
  }
  if (addDefault) clean.add(DEFAULT_POLICY);
  return [...clean].sort();
}
