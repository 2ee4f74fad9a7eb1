/** `roles` and `roles/:name`: what the users of a connection are allowed to do, and for how long. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalResponse,
  nameTaken,
  type PathDefinition,
  type RequestContext,
  warningsOf,
  withWarnings,
} from "@strongroom/logical";
import { VERIFY_LOGIN } from "../common/verify-login.ts";
import { CONNECTIONS, requireAllowed } from "./connection-row.ts";
import { PASSWORD } from "./credential-config.ts";
import {
  CREDENTIAL_CONFIG,
  CREDENTIAL_TYPE,
  mergeCredential,
  requireSupported,
  shownCredential,
} from "./credential-fields.ts";
import { nameOf, ROLE_NAME } from "./fields.ts";
import { creationWarnings } from "./missing-placeholders.ts";
import { namesAreUnique } from "./path-static-roles.ts";
import { ROLES, type RoleRow } from "./role-row.ts";
import { STATIC_ROLES } from "./static-role-row.ts";

const FIELDS = {
  name: ROLE_NAME,
  db_name: { type: "string", description: "The name of the connection." },
  default_ttl: { type: "duration", description: "The lifetime of a user; 0 for the mount's." },
  max_ttl: { type: "duration", description: "The lifetime of a user with all renewals; 0 for the mount's." },
  creation_statements: {
    type: "string-slice",
    size: "large",
    description: "The statements that create a user, with {{name}}, {{password}} and {{expiration}}.",
  },
  revocation_statements: {
    type: "string-slice",
    size: "large",
    description: "The statements that remove the user {{name}} (default: the database's).",
  },
  rollback_statements: {
    type: "string-slice",
    size: "large",
    description: "The statements that undo a creation that failed, for databases without transactions.",
  },
  renew_statements: {
    type: "string-slice",
    size: "large",
    description: "The statements that extend the user {{name}} to {{expiration}} (default: the database's).",
  },
  credential_type: CREDENTIAL_TYPE,
  credential_config: CREDENTIAL_CONFIG,
  verify_login: VERIFY_LOGIN,
} as const satisfies FieldSchemas;

const NEW: RoleRow = {
  connection: "",
  defaultTtlSeconds: 0,
  maxTtlSeconds: 0,
  creation: [],
  revocation: [],
  rollback: [],
  renewal: [],
  credential: PASSWORD,
};

const write = {
  summary: "Create or change the role. Fields that are not given keep their values.",
  handler: (context: RequestContext, _request: unknown, fields: Fields<typeof FIELDS>) => save(context, fields),
};

export const pathRoles: PathDefinition = definePath({
  pattern: "roles/:name",
  object: { noun: "role", list: "roles" },
  trash: {
    restore({ storage }, deleted, { name = "" }) {
      if (STATIC_ROLES.read(storage, name) !== undefined) throw nameTaken();
      deleted.putBack();
      return [];
    },
  },
  form: { required: ["db_name"], common: ["creation_statements", "default_ttl", "max_ttl"] },
  fields: FIELDS,
  existence: ROLES.existence(nameOf),
  operations: {
    create: write,
    update: write,
    read: ROLES.readOperation("Show the role.", nameOf, shown),
    delete: ROLES.deleteOperation("Delete the role. Its users live until their leases end.", nameOf),
  },
  synopsis: "Manages the roles for which users are created.",
  description: "Reading creds/ with the name of the role creates a user.",
});

export const pathRoleList: PathDefinition = ROLES.listPath("roles");

function save({ storage }: RequestContext, fields: Fields<typeof FIELDS>): LogicalResponse {
  const name = nameOf(fields);
  const before = ROLES.read(storage, name) ?? NEW;
  const role: RoleRow = {
    connection: fields.get("db_name") ?? before.connection,
    defaultTtlSeconds: fields.get("default_ttl") ?? before.defaultTtlSeconds,
    maxTtlSeconds: fields.get("max_ttl") ?? before.maxTtlSeconds,
    creation: fields.get("creation_statements") ?? before.creation,
    revocation: fields.get("revocation_statements") ?? before.revocation,
    rollback: fields.get("rollback_statements") ?? before.rollback,
    renewal: fields.get("renew_statements") ?? before.renewal,
    credential: mergeCredential(before.credential, fields),
    ...((fields.get("verify_login") ?? before.verifiesLogin) && { verifiesLogin: true }),
  };
  if (role.connection === "") throw new LogicalError("invalid_field", "database name is required");
  if (STATIC_ROLES.read(storage, name) !== undefined) throw namesAreUnique();
  const row = CONNECTIONS.read(storage, role.connection);
  if (row !== undefined) requireSupported(row, role.credential);
  ROLES.write(storage, name, role);
  if (row === undefined) return { kind: "empty" };
  return withWarnings({ kind: "empty" }, [
    ...warningsOf("Requests for a user", () => requireAllowed(row, name)),
    ...creationWarnings(row, role.creation, role.credential.type),
  ]);
}

function shown(role: RoleRow) {
  return {
    db_name: role.connection,
    default_ttl: role.defaultTtlSeconds,
    max_ttl: role.maxTtlSeconds,
    creation_statements: role.creation,
    revocation_statements: role.revocation,
    rollback_statements: role.rollback,
    renew_statements: role.renewal,
    ...shownCredential(role.credential),
    ...(role.verifiesLogin && { verify_login: true }),
  };
}
