/** The declaration, change and display of a role's settings. */
import { type Fields, type JsonValue, LogicalError } from "@strongroom/logical";
import { nameOf } from "../common/names.ts";
import {
  changedSettings,
  type FieldOf,
  networks,
  settingsBody,
  TOKEN_FIELDS,
  type TokenFieldSchemas,
} from "../common/token-settings.ts";
import type { RoleRow } from "./role-row.ts";

export const ROLE_NAME = { type: "string", description: "The role's name; case-insensitive." } as const;

export type RoleFieldSchemas = TokenFieldSchemas & {
  readonly role_name: FieldOf<"string">;
  readonly role_id: FieldOf<"string">;
  readonly bind_secret_id: FieldOf<"bool">;
  readonly secret_id_bound_cidrs: FieldOf<"comma-string-slice">;
  readonly bound_cidr_list: FieldOf<"comma-string-slice">;
  readonly secret_id_num_uses: FieldOf<"int">;
  readonly secret_id_ttl: FieldOf<"duration">;
  readonly local_secret_ids: FieldOf<"bool">;
};

export const ROLE_FIELDS: RoleFieldSchemas = {
  role_name: ROLE_NAME,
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
  ...TOKEN_FIELDS,
};

export type RoleFields = Fields<RoleFieldSchemas>;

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

/** The same 404 as for an unknown path. */
export function noRole(name: string): LogicalError {
  return new LogicalError("unsupported_path", `role ${JSON.stringify(name)} does not exist`, { fromState: true });
}

/** Throws `LogicalError` for a role whose settings are invalid together. */
export function checkRole(role: RoleRow): void {
  if (role.roleId === "") throw new LogicalError("invalid_request", "missing role_id");
  if (role.roleId.length > 4096) throw new LogicalError("invalid_field", "role_id has at most 4096 characters");
  if (role.secretIdNumUses < 0) throw new LogicalError("invalid_field", "secret_id_num_uses cannot be negative");
  if (!role.bindSecretId && role.secretIdBoundCidrs.length === 0 && role.token.boundCidrs.length === 0) {
    throw new LogicalError("invalid_request", "at least one constraint should be enabled on the role");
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
