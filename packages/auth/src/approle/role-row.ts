/**
 * A role as stored. Its secret ids belong to its random number: a role that is deleted and created again under its name
 * has none of the old ones.
 */
import { JsonRow, type LogicalStorage, NamedRows, type RowReader } from "@strongroom/logical";
import { strictIpFormat, type TokenSettings } from "../common/token-settings.ts";

export interface RoleRow {
  /** 32 random hexadecimal digits, created with the role. */
  readonly number: string;
  readonly roleId: string;
  readonly bindSecretId: boolean;
  readonly secretIdBoundCidrs: readonly string[];
  /** 0: unlimited. */
  readonly secretIdNumUses: number;
  /** 0: no expiry. */
  readonly secretIdTtlSeconds: number;
  /** The setting `local_secret_ids`, which is only returned to clients. A stored row may lack it. */
  readonly localSecretIds?: boolean;
  readonly token: TokenSettings;
  /** The key under which another server has stored the secret IDs that a complete move has brought. */
  readonly oldKey?: string;
  /** Present once it has had a secret ID with `isChosenUuid`. Wrong UUIDs then count towards its lockout too. */
  readonly hasChosenUuid?: true;
  /** Present if an import created the role. */
  readonly imported?: {
    readonly from: string;
    /** How many secret IDs only the old server had at the last comparison. */
    readonly oldSecretIds?: number;
  };
}

export const ROLES: NamedRows<RoleRow> = new NamedRows({
  folder: "role/",
  noun: "role",
  cached: true,
  ...strictIpFormat<RoleRow>(),
});

const ROLE_ID = new JsonRow<{ readonly name: string }>("the row of a role ID", { version: 1 });

/** By the role's number, while the role lies in the trash. Its secret IDs stay in place, and `tidy` spares them. */
export const TRASHED_ROLES: NamedRows<{ readonly name: string }> = new NamedRows({
  folder: "trashed-role/",
  noun: "role",
  version: 1,
});

/** Stores a role, and the mapping from its id to its name. */
export function writeRole(storage: LogicalStorage, name: string, role: RoleRow, before: RoleRow | undefined): void {
  if (before !== undefined && before.roleId !== role.roleId) storage.delete(roleIdPath(before.roleId));
  ROLES.write(storage, name, role);
  ROLE_ID.write(storage, roleIdPath(role.roleId), { name });
}

export function deleteRole(storage: LogicalStorage, name: string, role: RoleRow): void {
  ROLES.delete(storage, name);
  storage.delete(roleIdPath(role.roleId));
}

/** The role with this id. */
export function findRole(
  storage: RowReader,
  roleId: string,
): { readonly name: string; readonly role: RoleRow } | undefined {
  const found = ROLE_ID.readCached(storage, roleIdPath(roleId));
  const role = found === undefined ? undefined : ROLES.read(storage, found.name);
  return found === undefined || role === undefined || role.roleId !== roleId ? undefined : { name: found.name, role };
}

/** Ids may contain any character, so paths use their hexadecimal form. */
function roleIdPath(roleId: string): string {
  return `role-id/${Buffer.from(roleId).toString("hex")}`;
}
