/**
 * The statements of the default revocation. Without a superuser, ending a role's sessions and taking over its objects needs
 * the role's privileges. The connection's user has them only inside the transaction that needs them: a lasting membership
 * would match the `+group` lines of `pg_hba.conf` that are meant for leased users.
 */
import type { Client } from "pg";

export interface Role {
  readonly hasSessions: boolean;
  /** The other databases in which the role has objects or privileges. */
  readonly databases: readonly string[];
  /** Give the role's privileges to the connection's user, and take them back. Empty if it has them anyway. */
  readonly borrow: readonly string[];
  readonly giveBack: readonly string[];
}

interface Found {
  readonly has_sessions: boolean;
  readonly has_privileges: boolean;
  readonly version: number;
  readonly databases: readonly string[];
  /** The role's own groups through which it is a member of the connection's user. */
  readonly circular: readonly string[];
}

/** A session of the user can hold a lock on its own role, and is ended rather than waited for. */
export const LOCKOUT: readonly string[] = ["SET LOCAL lock_timeout = 2000", `ALTER ROLE "{{name}}" NOLOGIN`];
export const END_SESSIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{{name}}'";
/** What the user has made stays, and belongs to the user of the connection. */
export const DISOWN: readonly string[] = [`REASSIGN OWNED BY "{{name}}" TO CURRENT_USER`, `DROP OWNED BY "{{name}}"`];
/**
 * `DROP OWNED` revokes all privileges on a relation, and so those on its columns. That is refused if the connection's user has
 * none on the columns, as with only `USAGE` on a sequence or `DELETE` on a table. These statements revoke just what was granted.
 * They name the schema of each function, because the user may have created namesakes.
 */
export const REVOKE_GRANTED: readonly string[] = [
  "SET LOCAL strongroom.grantee = '{{name}}'",
  `DO $$
DECLARE
  grantee_name name := pg_catalog.current_setting('strongroom.grantee');
  granted record;
BEGIN
  FOR granted IN
    SELECT a.privilege_type, c.oid::regclass AS relation FROM pg_class c, pg_catalog.aclexplode(c.relacl) a, pg_roles r
    WHERE r.rolname = grantee_name AND a.grantee = r.oid AND c.relowner <> r.oid AND pg_catalog.pg_has_role(a.grantor, 'USAGE')
  LOOP
    EXECUTE pg_catalog.format('REVOKE %s ON %s FROM %I CASCADE', granted.privilege_type, granted.relation, grantee_name);
  END LOOP;
END $$`,
];
export const DROP = `DROP ROLE "{{name}}"`;

const FIND = `SELECT
  EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = r.oid) AS has_sessions,
  pg_has_role(r.oid, 'USAGE') AS has_privileges,
  current_setting('server_version_num')::int AS version,
  ARRAY(
    SELECT datname::text FROM pg_database WHERE datname <> current_database()
    AND oid IN (SELECT dbid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = r.oid) ORDER BY 1
  ) AS databases,
  ARRAY(
    SELECT DISTINCT roleid::regrole::text FROM pg_auth_members
    WHERE member = r.oid AND pg_has_role(roleid, current_user, 'MEMBER')
  ) AS circular
FROM pg_roles r WHERE rolname = $1`;

/** Returns undefined if there is no such role. */
export async function findRole(session: Client, name: string): Promise<Role | undefined> {
  const [found] = (await session.query<Found>(FIND, [name])).rows;
  if (found === undefined) return undefined;
  const { has_sessions: hasSessions, databases } = found;
  if (found.has_privileges) return { hasSessions, databases, borrow: [], giveBack: [] };
  // PostgreSQL forbids a circle of memberships. It has quoted the names of the groups.
  const leave = found.circular.map((group) => `REVOKE ${group} FROM "{{name}}"`);
  const grant = `GRANT "{{name}}" TO CURRENT_USER${found.version >= 160_000 ? " WITH INHERIT TRUE" : ""}`;
  return { hasSessions, databases, borrow: [...leave, grant], giveBack: [`REVOKE "{{name}}" FROM CURRENT_USER`] };
}
