/** The declaration, change and display of a role's settings. */
import {
  type Fields,
  invalid,
  invalidField,
  type JsonValue,
  LogicalError,
  type RequestContext,
} from "@strongroom/logical";
import { nameOf } from "../common/names.ts";
import { changedSettings, networks, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { ROLES, type RoleRow } from "./role-row.ts";

export const ROLE_NAME = { type: "string", description: "The role's name; case-insensitive." } as const;

const OWN_FIELDS = {
  role_name: ROLE_NAME as typeof ROLE_NAME,
  role_id: { type: "string", secret: true, shownBy: false, description: "The role ID (default: random)." },
  bind_secret_id: { type: "bool", description: "Require a secret ID to log in." },
  secret_id_bound_cidrs: {
    type: "comma-string-slice",
    aliases: ["bound_cidr_list"],
    description: "Networks that secret IDs can be used from.",
  },
  bound_cidr_list: {
    type: "comma-string-slice",
    aliases: ["secret_id_bound_cidrs"],
    description: "Older name of secret_id_bound_cidrs.",
  },
  secret_id_num_uses: { type: "int", description: "Number of logins that a secret ID can be used for (0: unlimited)." },
  secret_id_ttl: { type: "duration", description: "Lifetime of a secret ID (0: unlimited)." },
  local_secret_ids: {
    type: "bool",
    lacking: "no-effect",
    description: "There is only one cluster.",
  },
} as const;

export const ROLE_FIELDS: typeof OWN_FIELDS & typeof TOKEN_FIELDS = { ...OWN_FIELDS, ...TOKEN_FIELDS };

export type RoleFields = Fields<typeof ROLE_FIELDS>;

export function roleName(fields: { get(name: "role_name"): string | undefined }): string {
  return nameOf(fields.get("role_name"), "role name");
}

/** `before` with the changes of the request. Throws `LogicalError`. */
export function changedRole(before: RoleRow, fields: RoleFields): RoleRow {
  const cidrs = fields.get(fields.nameUsed("secret_id_bound_cidrs", "bound_cidr_list"));
  const role: RoleRow = {
    ...before,
    roleId: fields.get("role_id") ?? before.roleId,
    bindSecretId: fields.get("bind_secret_id") ?? before.bindSecretId,
    secretIdBoundCidrs: networks("secret_id_bound_cidrs", cidrs) ?? before.secretIdBoundCidrs,
    secretIdNumUses: fields.get("secret_id_num_uses") ?? before.secretIdNumUses,
    secretIdTtlSeconds: fields.get("secret_id_ttl") ?? before.secretIdTtlSeconds,
    localSecretIds: fields.get("local_secret_ids") ?? before.localSecretIds ?? false,
    token: changedSettings(before.token, fields),
  };
  checkRole(role);
  return role;
}

/** Throws the same 404 as for an unknown path. */
export function requireRole({ storage }: RequestContext, name: string): RoleRow {
  const role = ROLES.read(storage, name);
  if (role !== undefined) return role;
  throw new LogicalError("unsupported_path", `role ${JSON.stringify(name)} does not exist`, { fromState: true });
}

/** Throws `LogicalError` for a role whose settings are invalid together. */
export function checkRole(role: RoleRow): void {
  if (role.roleId === "") throw invalid("missing role_id");
  if (role.roleId.length > 4096) throw invalidField("role_id has at most 4096 characters");
  if (role.secretIdNumUses < 0) throw invalidField("secret_id_num_uses cannot be negative");
  if (!role.bindSecretId && role.secretIdBoundCidrs.length === 0 && role.token.boundCidrs.length === 0) {
    throw invalid(
      "at least one constraint should be enabled on the role: bind_secret_id, secret_id_bound_cidrs or token_bound_cidrs",
    );
  }
}

export function roleBody(role: RoleRow): { readonly [key: string]: JsonValue } {
  return {
    bind_secret_id: role.bindSecretId,
    local_secret_ids: role.localSecretIds ?? false,
    secret_id_bound_cidrs: role.secretIdBoundCidrs.length === 0 ? null : role.secretIdBoundCidrs,
    secret_id_num_uses: role.secretIdNumUses,
    secret_id_ttl: role.secretIdTtlSeconds,
    ...settingsBody(role.token),
  };
}
