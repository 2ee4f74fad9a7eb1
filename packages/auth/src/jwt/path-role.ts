/** `role/:name`: creates, shows and deletes roles. */
import { checkChoice, type PathDefinition, refused, updatedSettings } from "@strongroom/logical";
import { roleName } from "../common/names.ts";
import { rolePath } from "../common/role-path.ts";
import { changedSettings, TOKEN_FIELDS } from "../common/token-settings.ts";
import { claimText } from "./claim-value.ts";
import { ANY_SUBJECT, ANY_SUBJECT_FIELD, allowsAnySubject, RESTORED_ROLE, storeRole } from "./open-roles.ts";
import { checkPolicyTemplates } from "./policy-templates.ts";
import { VALIDITY_FIELDS } from "./registered-claims.ts";
import { type JwtRole, ROLE_FIELDS, ROLES } from "./role-row.ts";

const SETTINGS = { ...ROLE_FIELDS, ...VALIDITY_FIELDS };
const FIELDS = {
  name: { type: "string", description: "The role's name; case-insensitive." },
  ...SETTINGS,
  allow_any_subject: ANY_SUBJECT_FIELD,
  ...TOKEN_FIELDS,
} as const;

export const pathRole: PathDefinition = rolePath(ROLES, {
  openSettings: [ANY_SUBJECT],
  trash: RESTORED_ROLE,
  form: {
    required: ["user_claim"],
    common: [
      "role_type",
      "allowed_redirect_uris",
      "oidc_scopes",
      "bound_audiences",
      "bound_subject",
      "bound_claims",
      "name_claim",
      "groups_claim",
      "token_policies",
      "token_ttl",
    ],
    conditions: [
      { when: "role_type", is: ["oidc"], fields: ["allowed_redirect_uris", "oidc_scopes", "max_age", "callback_mode"] },
      { when: "callback_mode", is: ["direct", "device"], fields: ["poll_interval"] },
      { when: "callback_mode", is: ["direct"], fields: ["oidc_disable_confirmation"] },
    ],
  },
  fields: FIELDS,
  handler({ storage }, _request, fields) {
    const name = roleName(fields);
    const before = ROLES.read(storage, name);
    const role = {
      ...updatedSettings(SETTINGS, before, fields),
      token: changedSettings(before?.token, fields),
    };
    for (const field of ["role_type", "bound_claims_type", "callback_mode"] as const) {
      role[field] ||= ROLE_FIELDS[field].default;
      checkChoice(role, field, ROLE_FIELDS[field].choices);
    }
    checkClaims(role);
    if (role.role_type === "jwt") checkBound(role);
    else checkOidc(role);
    storeRole(storage, name, role, fields.get("allow_any_subject"));
    if (!role.verbose_oidc_logging) return { kind: "empty" };
    return { kind: "empty", warnings: ["verbose_oidc_logging has no effect: tokens and claims are never logged"] };
  },
  bodyOf: (settings, storage, role) => ({
    ...settings,
    ...(allowsAnySubject(storage, role) && { allow_any_subject: true }),
  }),
  description: "A role says which claims a token must have, and which policies the login gets.",
});

function checkClaims(role: JwtRole): void {
  if (role.user_claim === "") throw refused("a user claim must be defined on the role");
  const bound: unknown[] = Object.values(role.bound_claims);
  if (bound.flat().some((value) => claimText(value) === undefined)) {
    throw refused("the values of 'bound_claims' must be strings, booleans, numbers below 2^53, or lists of these");
  }
  const keys = Object.values(role.claim_mappings);
  if (keys.includes("role")) throw refused('metadata key "role" is reserved and may not be a mapping destination');
  if (new Set(keys).size < keys.length) throw refused("multiple keys are mapped to the same metadata key");
  if (role.token_policies_template_claims) checkPolicyTemplates(role.token.policies);
}

/** Without a constraint, every token of the provider would log in. */
function checkBound(role: JwtRole): void {
  const constraints = [role.bound_audiences, role.bound_subject, Object.keys(role.bound_claims), role.token.boundCidrs];
  if (constraints.every(({ length }) => length === 0))
    throw refused(
      "this role would admit every JWT of the issuer: set bound_audiences, bound_subject, bound_claims or token_bound_cidrs",
    );
}

function checkOidc(role: JwtRole): void {
  if (role.callback_mode !== "device" && role.allowed_redirect_uris.length === 0) {
    throw refused("a role of the type oidc, which is the default, needs allowed_redirect_uris");
  }
  if (role.poll_interval < 0) throw refused("'poll_interval' cannot be negative");
}
