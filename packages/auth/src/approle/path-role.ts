/** `role/:role_name` creates, shows and deletes roles; `role/:role_name/role-id` shows and sets a role's id. */
import {
  definePath,
  type LogicalResponse,
  nameTaken,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { IMPORTED_FROM, importedFrom } from "@strongroom/logical/bridge";
import { LOCKOUT_FOLDER, unlock } from "@strongroom/logical/lockout";
import { randomUuid, toHex } from "@strongroom/runtime";
import { DEFAULT_TOKEN_SETTINGS } from "../common/token-settings.ts";
import {
  changedRole,
  checkRole,
  ROLE_FIELDS,
  ROLE_NAME,
  type RoleFields,
  requireRole,
  roleBody,
  roleName,
} from "./role-fields.ts";
import { deleteRole, findRole, ROLES, type RoleRow, TRASHED_ROLES, writeRole } from "./role-row.ts";

export const pathRole: PathDefinition = definePath({
  pattern: "role/:role_name",
  object: { noun: "role", list: "role", grantsLogins: true, computed: ["local_secret_ids"] },
  trash: {
    ignores: [LOCKOUT_FOLDER],
    restore({ storage }, deleted, { role_name: name = "" }) {
      const { roleId, number } = ROLES.require(deleted, name);
      const holder = findRole(storage, roleId);
      if (holder !== undefined) throw nameTaken(`its role ID, which the role ${holder.name} has now,`);
      deleted.putBack();
      TRASHED_ROLES.delete(storage, number);
      return [];
    },
    purge: (storage, deleted, { role_name: name = "" }) =>
      TRASHED_ROLES.delete(storage, ROLES.require(deleted, name).number),
  },
  form: { common: ["token_policies", "token_ttl", "token_max_ttl", "secret_id_ttl", "secret_id_num_uses"] },
  caseless: true,
  fields: { ...ROLE_FIELDS, imported_from: IMPORTED_FROM },
  operations: {
    read: ROLES.readOperation("Show a role.", roleName, roleBody),
    create: {
      summary: "Create a role.",
      handler: (context, _request, fields) => write(context, fields, fields.get("imported_from")),
    },
    update: {
      summary: "Change a role; omitted settings are kept.",
      handler: (context, _request, fields) => write(context, fields),
    },
    delete: {
      summary: "Delete a role with its secret IDs. Its tokens are refused at once, and their leases run out.",
      handler: (context, _request, fields) => {
        const name = roleName(fields);
        const role = ROLES.read(context.storage, name);
        if (role === undefined) return { kind: "empty" };
        deleteRole(context.storage, name, role);
        if (context.trash !== undefined) TRASHED_ROLES.write(context.storage, role.number, { name });
        unlock(context.storage, name);
        return { kind: "empty" };
      },
    },
  },
  existence: ROLES.existence(roleName),
  synopsis: "Manage a role.",
  description: "A machine logs in with the role ID and a secret ID, and gets a token with these settings.",
});

export const pathRoleList: PathDefinition = ROLES.listPath("role", { paged: true });

export const pathRoleId: PathDefinition = definePath({
  pattern: "role/:role_name/role-id",
  task: { title: "Get a role ID", names: "role" },
  caseless: true,
  fields: { role_name: ROLE_NAME, role_id: { type: "string", secret: true, description: "The role ID." } },
  operations: {
    read: ROLES.readOperation("Show the role ID.", roleName, (role) => ({ role_id: role.roleId })),
    update: {
      summary: "Set the role ID.",
      effect: { class: "access", partOf: "role/:role_name" },
      handler: (context, _request, fields) => {
        const name = roleName(fields);
        const before = requireRole(context, name);
        const role = { ...before, roleId: fields.get("role_id") ?? "" };
        checkRole(role);
        store(context, name, role, before);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "The ID of a role.",
  description: "It identifies the role in a login. Without `bind_secret_id`, it is the only credential.",
});

function write(context: RequestContext, fields: RoleFields, source?: string): LogicalResponse {
  const name = roleName(fields);
  const before = ROLES.read(context.storage, name);
  const role = changedRole(before ?? { ...newRole(context), ...importedFrom(source) }, fields);
  store(context, name, role, before);
  return { kind: "empty" };
}

export function newRole({ entropy }: Pick<RequestContext, "entropy">): RoleRow {
  return {
    number: toHex(entropy.bytes(16)),
    roleId: randomUuid(entropy),
    bindSecretId: true,
    secretIdBoundCidrs: [],
    secretIdNumUses: 0,
    secretIdTtlSeconds: 0,
    token: DEFAULT_TOKEN_SETTINGS,
  };
}

/** Throws `LogicalError` if another role has the id. */
function store(context: RequestContext, name: string, role: RoleRow, before: RoleRow | undefined): void {
  const holder = findRole(context.storage, role.roleId);
  if (holder !== undefined && holder.name !== name) {
    throw refused("the role_id is already in use by another role");
  }
  writeRole(context.storage, name, role, before);
}
