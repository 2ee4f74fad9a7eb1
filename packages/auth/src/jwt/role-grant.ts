/** Turns verified claims into the grant of a role: constraints, alias, metadata, groups and policies. */
import { checkMatchCost, matchesGlob, refused, type TokenGrant } from "@strongroom/logical";
import type { Claims } from "../common/signed-jwt.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { claimAt, claimText, findClaim } from "./claim-value.ts";
import { GROUP_SEPARATORS, type JwtConfig } from "./config-row.ts";
import { renderPolicies } from "./policy-templates.ts";
import { invalidToken } from "./registered-claims.ts";
import type { JwtRole } from "./role-row.ts";

const NO_GROUPS = ": the provider is not set up to send it, or the user is in no group";

interface Login {
  readonly config: JwtConfig;
  readonly roleName: string;
  readonly role: JwtRole;
  readonly remoteAddress: string;
}

/**
 * Returns the grant of a role for a token's claims. Throws `LogicalError` if the role does not admit the claims. Errors
 * name claims, never their values.
 */
export function roleGrant(claims: Claims, { config, roleName, role, remoteAddress }: Login): TokenGrant {
  checkBoundClaims(claims, role);
  const { token, user_claim: userClaim } = role;
  const user = claimText(role.user_claim_json_pointer ? findClaim(claims, userClaim) : claimAt(claims, [userClaim]));
  if (user === undefined || user === "") throw refused(`claim "${userClaim}" not found in token`);
  const metadata = new Map([...mappedClaims(claims, role), ["role", roleName]]);
  const policies = role.token_policies_template_claims ? renderPolicies(token.policies, claims) : token.policies;
  return grantOf(loginSettings({ ...token, policies }, [], remoteAddress), {
    displayName: user,
    aliasName: user,
    aliasMetadata: metadata,
    ...(role.name_claim !== "" && { entityName: claimText(findClaim(claims, role.name_claim)) ?? "" }),
    // A role without groups must not inherit those of an earlier login, which the user may have left since.
    groupAliases: role.groups_claim === "" ? [] : groupsOf(claims, role, config),
    metadata,
    role: roleName,
    rolePath: `role/${roleName}`,
    internal: { role: roleName, rolePolicies: token.policies },
  });
}

function checkBoundClaims(claims: Claims, role: JwtRole): void {
  if (role.bound_subject !== "" && claims["sub"] !== role.bound_subject)
    throw invalidToken("invalid subject (sub) claim");
  for (const [name, allowed] of Object.entries<unknown>(role.bound_claims)) {
    const claim = findClaim(claims, name);
    if (claim === undefined)
      throw refused(`error validating claims: claim "${name}" is missing${referenceHint(claims)}`);
    if (!isAnyBound(role, [allowed].flat(), [claim].flat())) {
      throw refused(`error validating claims: claim "${name}" does not match any associated bound claim values`);
    }
  }
}

function isAnyBound(role: JwtRole, bound: readonly unknown[], values: readonly unknown[]): boolean {
  const exact = new Set(bound);
  if (values.some((value) => exact.has(value))) return true;
  if (role.bound_claims_type !== "glob") return false;
  const globs = bound.filter((each) => typeof each === "string").filter((each) => each.includes("*"));
  checkMatchCost(globs, values);
  return globs.some((glob) => values.some((value) => typeof value === "string" && matchesGlob(glob, value)));
}

function* mappedClaims(claims: Claims, role: JwtRole): Generator<readonly [string, string]> {
  for (const [name, key] of Object.entries(role.claim_mappings)) {
    const claim = findClaim(claims, name);
    if (claim === undefined) continue;
    const text = claimText(claim);
    if (text === undefined) throw refused(`error converting claim "${name}" to string`);
    yield [key, text];
  }
}

function groupsOf(claims: Claims, { groups_claim: name }: JwtRole, config: JwtConfig): readonly string[] {
  const claim = findClaim(claims, name);
  if (claim === undefined)
    throw refused(`failed to fetch groups: "${name}" claim not found in token${referenceHint(claims) || NO_GROUPS}`);
  const separator = GROUP_SEPARATORS.get(config.provider_config["provider"]);
  const groups: unknown[] =
    typeof claim === "string" && separator !== undefined ? claim.split(separator) : [claim].flat();
  if (!groups.every((group) => typeof group === "string")) throw refused(`"${name}" claim is not a list of strings`);
  return groups.filter((group) => group !== "");
}

/** Entra ID replaces a long list of groups by one of these claims. */
function referenceHint(claims: Claims): string {
  if (claimAt(claims, ["_claim_names", "groups"]) === undefined && claims["hasgroups"] === undefined) return "";
  return ": the user has too many groups for a token; an OIDC login fetches them if provider_config has the provider azure";
}
