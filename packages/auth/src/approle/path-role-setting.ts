/**
 * `role/:role_name/policies`, `…/secret-id-ttl` and so on: single settings of a role, so that policies can grant each
 * one separately.
 */
import {
  definePath,
  invalid,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
} from "@strongroom/logical";
import { DEFAULT_TOKEN_SETTINGS } from "../common/token-settings.ts";
import { changedRole, checkRole, ROLE_FIELDS, ROLE_NAME, roleBody, roleName } from "./role-fields.ts";
import { ROLES, type RoleRow, writeRole } from "./role-row.ts";

type SettingField = Exclude<keyof typeof ROLE_FIELDS, "role_name">;

interface Setting {
  /** The path below the role. */
  readonly name: string;
  /** The role's name for the setting. */
  readonly field: SettingField;
  /** An older name that the role also accepts. */
  readonly oldField?: SettingField;
  /** The role with the setting's default. */
  readonly reset: (role: RoleRow) => RoleRow;
}

const token =
  (settings: Partial<RoleRow["token"]>) =>
  (role: RoleRow): RoleRow => ({ ...role, token: { ...role.token, ...settings } });

const SETTINGS: readonly Setting[] = [
  {
    name: "policies",
    field: "token_policies",
    oldField: "policies",
    reset: token({ policies: DEFAULT_TOKEN_SETTINGS.policies }),
  },
  { name: "bind-secret-id", field: "bind_secret_id", reset: (role) => ({ ...role, bindSecretId: true }) },
  { name: "secret-id-num-uses", field: "secret_id_num_uses", reset: (role) => ({ ...role, secretIdNumUses: 0 }) },
  { name: "secret-id-ttl", field: "secret_id_ttl", reset: (role) => ({ ...role, secretIdTtlSeconds: 0 }) },
  {
    name: "secret-id-bound-cidrs",
    field: "secret_id_bound_cidrs",
    reset: (role) => ({ ...role, secretIdBoundCidrs: [] }),
  },
  { name: "bound-cidr-list", field: "bound_cidr_list", reset: (role) => ({ ...role, secretIdBoundCidrs: [] }) },
  { name: "period", field: "token_period", oldField: "period", reset: token({ periodSeconds: 0 }) },
  { name: "token-num-uses", field: "token_num_uses", reset: token({ numUses: 0 }) },
  { name: "token-ttl", field: "token_ttl", reset: token({ ttlSeconds: 0 }) },
  { name: "token-max-ttl", field: "token_max_ttl", reset: token({ maxTtlSeconds: 0 }) },
  { name: "token-bound-cidrs", field: "token_bound_cidrs", reset: token({ boundCidrs: [] }) },
];

/** The role shows only the new name of these settings. */
const OLD_NAMES: ReadonlyMap<string, string> = new Map([["bound_cidr_list", "secret_id_bound_cidrs"]]);

export const rolesSettings: readonly PathDefinition[] = SETTINGS.map(settingPath);

/**
 * Accepts only its own field: a token that may change one setting must not change others. Undeclared fields are
 * ignored.
 */
function settingPath({ name, field, oldField, reset }: Setting): PathDefinition {
  const own = oldField === undefined ? [field] : [field, oldField];
  const declared = Object.fromEntries([...own, "role_name" as const].map((each) => [each, ROLE_FIELDS[each]]));
  const change = (context: RequestContext, given: string, to: (role: RoleRow) => RoleRow): LogicalResponse => {
    const before = ROLES.read(context.storage, given);
    if (before === undefined) return { kind: "not-found" };
    const role = to(before);
    checkRole(role);
    writeRole(context.storage, given, role, before);
    return { kind: "empty" };
  };
  return definePath({
    pattern: `role/:role_name/${name}`,
    withoutTrash: "It resets one setting, which a write sets again.",
    effect: { class: "access", partOf: "role/:role_name" },
    caseless: true,
    fields: declared as typeof ROLE_FIELDS,
    operations: {
      read: ROLES.readOperation("Show the setting.", roleName, (role) => ({
        [field]: roleBody(role)[OLD_NAMES.get(field) ?? field] ?? null,
      })),
      update: {
        summary: "Change the setting.",
        handler: (context, _request, fields) => {
          if (!own.some((each) => fields.has(each))) throw invalid(`missing ${field}`);
          return change(context, roleName(fields), (role) => changedRole(role, fields));
        },
      },
      delete: {
        summary: "Reset it to the default.",
        handler: (context, _request, fields) => change(context, roleName(fields), reset),
      },
    },
    synopsis: `The setting ${field} of a role.`,
    description: ROLE_FIELDS[field].description,
  });
}

export const pathLocalSecretIds: PathDefinition = definePath({
  pattern: "role/:role_name/local-secret-ids",
  effect: { partOf: "role/:role_name" },
  caseless: true,
  fields: { role_name: ROLE_NAME },
  operations: {
    read: ROLES.readOperation("Show the role's local_secret_ids, which has no effect.", roleName, (role) => ({
      local_secret_ids: role.localSecretIds ?? false,
    })),
  },
  synopsis: "Show local_secret_ids, for compatibility with Vault's clients.",
  description: "There is only one cluster.",
});
