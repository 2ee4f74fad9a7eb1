/**
 * Decides which policies a new token gets: without sudo never more than its parent has; with a role that allows policies,
 * those. `default` is added automatically if the parent has it, with sudo, or with a role, unless the client
 * excludes it.
 */
import { canonicalPolicyName, checkMatchCost, invalid, matchesGlob } from "@strongroom/logical";
import { isAllowedByPatterns, ROOT_POLICY } from "@strongroom/policy";
import { cleanPolicies, DEFAULT_POLICY } from "./policy-names.ts";
import type { TokenEntry } from "./token-entry.ts";
import { restricts, type TokenRole } from "./token-role.ts";

export interface PolicyWish {
  readonly policies: readonly string[];
  readonly noDefaultPolicy: boolean;
}

/** Decides the policies of a new token. Throws `LogicalError` for a policy that its parent or role may not grant. */
export function grantPolicies(
  wish: PolicyWish,
  { parent, role, sudo }: { readonly parent: TokenEntry; readonly role: TokenRole | undefined; readonly sudo: boolean },
): readonly string[] {
  const policies =
    role !== undefined && restricts(role) ? byRole(wish, role, { parent, sudo }) : byParent(wish, parent, sudo);
  if (policies.includes(ROOT_POLICY) && !parent.policies.includes(ROOT_POLICY)) {
    throw invalid("root tokens may not be created without parent token being root");
  }
  const omitsDefault = wish.noDefaultPolicy || (role?.noDefaultPolicy === true && !restricts(role));
  return omitsDefault ? policies.filter((name) => name !== DEFAULT_POLICY) : policies;
}

function byParent({ policies }: PolicyWish, parent: TokenEntry, sudo: boolean): readonly string[] {
  // A blank name, as from an unset variable, is no request for all.
  if (policies.length === 0) return parent.policies;
  const asked = cleanPolicies(policies, false);
  if (sudo) return cleanPolicies(asked, true);
  const held = new Set(parent.policies);
  if (!held.has(ROOT_POLICY) && asked.some((name) => !held.has(name))) {
    throw invalid("child policies must be subset of parent");
  }
  return cleanPolicies(asked, held.has(DEFAULT_POLICY));
}

/** True if the role has names or patterns of allowed policies. */
export function isBounded(role: TokenRole): boolean {
  return role.allowedPolicies.length > 0 || role.allowedPoliciesGlob.length > 0;
}

/** True if the role gives policies whether or not a token's creator has them. */
export function givesOwnPolicies(role: TokenRole): boolean {
  return isBounded(role) || allowsAllOthers(role);
}

/** True if the role only forbids policies, and gives all others: those that a request names, or else those of its creator. */
export function allowsAllOthers(role: TokenRole): boolean {
  return role.allowsOthers && restricts(role) && !isBounded(role);
}

function byRole(
  wish: PolicyWish,
  role: TokenRole,
  { parent, sudo }: { readonly parent: TokenEntry; readonly sudo: boolean },
): readonly string[] {
  const forbidden = matcher(role.disallowedPolicies, role.disallowedPoliciesGlob);
  const addDefault = !wish.noDefaultPolicy && !role.noDefaultPolicy && !forbidden(DEFAULT_POLICY);
  const unasked = isBounded(role) ? role.allowedPolicies : parent.policies;
  const policies = cleanPolicies(wish.policies.length > 0 ? wish.policies : unasked, addDefault);
  checkMatchCost([...role.allowedPoliciesGlob, ...role.disallowedPoliciesGlob], policies);
  const allowed = allowedBy(role);
  const outside = policies.filter((name) => !allowed(name) && !(addDefault && name === DEFAULT_POLICY));
  if (outside.length > 0) {
    throw invalid(
      `token policies (${quoted(policies)}) must be subset of the role's allowed policies (${quoted(role.allowedPolicies)}) ` +
        `or glob policies (${quoted(role.allowedPoliciesGlob)})`,
    );
  }
  const refused = policies.find((name) => forbidden(name));
  if (refused !== undefined) {
    throw invalid(`token policy "${refused}" is disallowed by this role`);
  }
  if (givesOwnPolicies(role) || sudo || parent.policies.includes(ROOT_POLICY)) return policies;
  const lacking = policies.find((name) => ![DEFAULT_POLICY, ROOT_POLICY, ...parent.policies].includes(name));
  if (lacking !== undefined) {
    throw invalid(
      `child policies must be subset of parent, which lacks "${lacking}": name it in the role's allowed_policies, or set allowed_policies_glob=*`,
    );
  }
  return policies;
}

function quoted(names: readonly string[]): string {
  return `[${names.map((name) => JSON.stringify(name)).join(" ")}]`;
}

/** Tells whether the role's allowed names or patterns include a policy. A role with neither has the pattern `*`. */
export function allowedBy(role: TokenRole): (name: string) => boolean {
  const isNamed = matcher(role.allowedPolicies, []);
  const isMatched = matcher([], isBounded(role) ? role.allowedPoliciesGlob : ["*"]);
  return (name) => isNamed(name) || (isAllowedByPatterns(name) && isMatched(name));
}

/** Names and patterns, with `*`, are normalised like the names that they are compared with. */
export function matcher(names: readonly string[], globs: readonly string[]): (name: string) => boolean {
  const exact = new Set(names.map(canonicalPolicyName));
  const patterns = globs.map(canonicalPolicyName);
  return (name) => exact.has(name) || patterns.some((pattern) => matchesGlob(pattern, name));
}
