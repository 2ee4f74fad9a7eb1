/** The names that a policy can have, for the policy store and for every list of policies. */

export const MAX_POLICY_NAME_LENGTH = 256;
/** Unprintable characters, those that no path can contain, and the comma, which separates names in lists. */
const FORBIDDEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\\,]/u;
/** Latin letters mixed with Cyrillic or Greek ones in one word: a name that imitates another. */
const MIXED_LETTERS =
  /\p{Script=Latin}[\p{Script=Cyrillic}\p{Script=Greek}]|[\p{Script=Cyrillic}\p{Script=Greek}]\p{Script=Latin}/u;

/** The form in which policy names are compared: case and surrounding blanks do not matter. */
export function canonicalPolicyName(name: string): string {
  return name.trim().toLowerCase();
}

/** The canonical form of `raw`, or undefined if no policy can have this name. */
export function policyNameOf(raw: string): string | undefined {
  const name = canonicalPolicyName(raw);
  // With surrounding blanks, or as other characters of the same meaning, it would be a second path for the same policy.
  if (name.length !== raw.length || raw.normalize("NFKC") !== raw) return undefined;
  if (name.length > MAX_POLICY_NAME_LENGTH || FORBIDDEN.test(name) || MIXED_LETTERS.test(name)) return undefined;
  const ambiguous = name.split("/").some((segment) => segment === "" || segment === "." || segment === "..");
  return ambiguous ? undefined : name;
}

/** The names in a list that no policy can have. Blank ones do not count, since lists drop them. */
export function impossiblePolicyNames(names: readonly string[]): readonly string[] {
  return names.filter((name) => name.trim() !== "" && policyNameOf(canonicalPolicyName(name)) === undefined);
}
