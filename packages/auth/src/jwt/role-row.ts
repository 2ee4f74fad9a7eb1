/** A role: the claims that it requires, how they name the user, and the settings of its tokens. */
import { NamedRows, type RowReader, refused, type SettingsOf } from "@strongroom/logical";
import { nameOf } from "../common/names.ts";
import type { TokenSettings } from "../common/token-settings.ts";
import type { JwtConfig } from "./config-row.ts";
import type { Validity } from "./registered-claims.ts";

export const ROLE_FIELDS = {
  role_type: {
    type: "string",
    choices: ["oidc", "jwt"],
    description: "The type of the role: oidc for logins in a browser, or jwt.",
    default: "oidc",
  },
  user_claim: { type: "string", description: "The claim that names the user's alias." },
  user_claim_json_pointer: { type: "bool", description: "user_claim is a JSON pointer." },
  name_claim: {
    type: "string",
    description:
      "Name or JSON pointer of the claim, such as email, after which a login names an entity that has no name yet.",
  },
  groups_claim: { type: "string", description: "Name or JSON pointer of the claim that lists the user's groups." },
  bound_subject: { type: "string", description: "Required sub claim." },
  bound_claims: { type: "object", description: "Required claims, each with a value or a list of allowed values." },
  bound_claims_type: {
    type: "string",
    choices: ["string", "glob"],
    description: "How bound claims are matched: string, or glob for values with *.",
    default: "string",
  },
  claim_mappings: { type: "kv-pairs", description: "Claims to copy, each with its key in the metadata." },
  token_policies_template_claims: { type: "bool", description: "Replace {{.claim}} in token_policies." },
  allowed_redirect_uris: { type: "comma-string-slice", description: "Where the provider may send the browser." },
  oidc_scopes: { type: "comma-string-slice", description: "Scopes to request besides openid." },
  max_age: { type: "duration", description: "Longest time since the user logged in at the provider." },
  callback_mode: {
    type: "string",
    choices: ["client", "direct", "device"],
    description: "The flow of the login: client, direct or device.",
    default: "client",
  },
  poll_interval: { type: "int", description: "Seconds between polls in the modes direct and device (0: 5)." },
  oidc_disable_confirmation: { type: "bool", description: "Skip the confirmation page of the mode direct." },
  oauth2_metadata: {
    type: "comma-string-slice",
    lacking: "refused",
    description: "The provider's tokens would reach the audit log with the metadata.",
  },
  verbose_oidc_logging: { type: "bool", lacking: "no-effect", description: "Tokens and claims are never logged." },
} as const;

export type JwtRole = SettingsOf<typeof ROLE_FIELDS> &
  Validity & {
    readonly token: TokenSettings;
    /** Use `allowsAnySubject`: the row of an earlier release lacks it. */
    readonly allow_any_subject?: true;
  };

export const ROLES: NamedRows<JwtRole> = new NamedRows<JwtRole>({
  folder: "role/",
  noun: "role",
  version: 1,
  cached: true,
  defaults: { name_claim: "" },
});

/** Reads a role. Throws `LogicalError` unless the role exists and is of `type`. */
export function requireRole(storage: RowReader, name: string, type: "jwt" | "oidc"): JwtRole {
  const role = ROLES.read(storage, name);
  if (role === undefined) throw refused(`role "${name}" could not be found`);
  if (role.role_type !== type) throw refused(`role with ${role.role_type} role_type is not allowed`);
  return role;
}

/** The role that a login names, else the default one. Throws `LogicalError`. */
export function loginRoleName(config: JwtConfig, given: string | undefined): string {
  const name = given || config.default_role;
  if (name === "") throw refused("missing role");
  return nameOf(name, "role name");
}
