/** The queries for what a user may do in the connection's database, by its own grants or through its roles. */

export const MAY_CONNECT = "SELECT has_database_privilege($1::name, current_database(), 'CONNECT') AS may";

/** Takes the user and its peer. One of the two is often a member of the other, which is no difference. */
export const PRIVILEGES = `
WITH schemas AS (SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema')
SELECT format('%s on %I.%I', privilege, nspname, relname) AS text
  FROM pg_class c JOIN schemas ON schemas.oid = relnamespace, unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) privilege
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND has_table_privilege($1::name, c.oid, privilege)
UNION ALL SELECT format('USAGE on %I.%I', nspname, relname)
  FROM pg_class c JOIN schemas ON schemas.oid = relnamespace
  WHERE CASE WHEN relkind = 'S' THEN has_sequence_privilege($1::name, c.oid, 'USAGE') END
UNION ALL SELECT format('%s on the schema %I', privilege, nspname)
  FROM schemas, unnest(ARRAY['USAGE', 'CREATE']) privilege WHERE has_schema_privilege($1::name, oid, privilege)
UNION ALL SELECT format('CONNECT on the database %I', datname)
  FROM pg_database WHERE has_database_privilege($1::name, oid, 'CONNECT')
UNION ALL SELECT format('the role %I', rolname)
  FROM pg_roles WHERE rolname NOT IN ($1::name, $2::name) AND pg_has_role($1::name, oid, 'USAGE')`;
