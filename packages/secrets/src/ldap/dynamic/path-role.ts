/** `role/NAME`: creates, shows and deletes dynamic roles. */
import {
  definePath,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { isMalformed } from "../../common/username-template.ts";
import { VERIFY_LOGIN } from "../../common/verify-login.ts";
import { listOperation, NAME_FIELD, nameOf } from "../names.ts";
import { ROLE_FIELDS, ROLES } from "./role-row.ts";
import { planUser } from "./user-plan.ts";

const FIELDS = { ...NAME_FIELD, ...ROLE_FIELDS, verify_login: VERIFY_LOGIN } as const;

export const pathRole: PathDefinition = definePath<typeof FIELDS>({
  pattern: "role/*name",
  object: { noun: "dynamic role", list: "role/*name" },
  form: { required: ["creation_ldif", "deletion_ldif"], common: ["default_ttl", "max_ttl"] },
  caseless: true,
  fields: FIELDS,
  operations: {
    list: listOperation(ROLES, "roles"),
    read: ROLES.readOperation("Show a dynamic role.", nameOf, (role) => role),
    create: { summary: "Create a dynamic role.", handler: write },
    update: { summary: "Change a dynamic role; omitted settings are kept.", handler: write },
    delete: ROLES.deleteOperation("Delete a dynamic role. Its users stay until their leases end.", nameOf),
  },
  existence: ROLES.existence(nameOf),
  synopsis: "Manages roles that create an entry for each client.",
  description: "The templates are checked with a sample user. The directory is not contacted.",
});

function write(context: RequestContext, _request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const name = nameOf(fields);
  const before = ROLES.read(context.storage, name);
  const verifies = (fields.get("verify_login") ?? before?.verify_login) && ({ verify_login: true } as const);
  const role = { ...updatedSettings(ROLE_FIELDS, before, fields), ...verifies };
  for (const ldif of ["creation_ldif", "deletion_ldif", "rollback_ldif"] as const) {
    // LDIF has colons, which base64 lacks.
    if (/^[A-Za-z0-9+/=\s]+$/.test(role[ldif])) role[ldif] = Buffer.from(role[ldif], "base64").toString();
  }
  const sample = { roleName: name, displayName: "sample", password: "sample" };
  const warnings = [...warningsOf("creds/", () => planUser(context, role, sample))];
  if (warnings.length > 0)
    planUser(context, isMalformed(role.username_template) ? { ...role, username_template: "" } : role, sample);
  if (role.max_ttl !== 0 && role.default_ttl > role.max_ttl)
    warnings.push("Leases will end at max_ttl, before default_ttl");
  ROLES.write(context.storage, name, role);
  return { kind: "empty", warnings };
}
