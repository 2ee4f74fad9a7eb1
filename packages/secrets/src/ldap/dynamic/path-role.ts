/** `role/NAME`: creates, shows and deletes dynamic roles. */
import {
  definePath,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  updatedSettings,
} from "@strongroom/logical";
import { refused } from "../../common/refused.ts";
import { NAME_FIELD, nameOf } from "../named-rows.ts";
import { ROLE_FIELDS, ROLES } from "./role-row.ts";
import { planUser } from "./user-plan.ts";

const FIELDS = { ...NAME_FIELD, ...ROLE_FIELDS } as const;

export const pathRole: PathDefinition = definePath<typeof FIELDS>({
  pattern: "role/*name",
  caseless: true,
  fields: FIELDS,
  operations: {
    list: ROLES.listOperation(),
    read: {
      summary: "Show a dynamic role.",
      handler: ({ storage }, _request, fields) => {
        const data = ROLES.read(storage, nameOf(fields));
        return data === undefined ? { kind: "not-found" } : { kind: "data", data };
      },
    },
    create: { summary: "Create a dynamic role.", handler: write },
    update: { summary: "Change a dynamic role; omitted settings are kept.", handler: write },
    delete: {
      summary: "Delete a dynamic role. Its users stay until their leases end.",
      handler: ({ storage }, _request, fields) => {
        storage.delete(ROLES.path(nameOf(fields)));
        return { kind: "empty" };
      },
    },
  },
  existence: ({ storage }, _request, fields) => ROLES.read(storage, nameOf(fields)) !== undefined,
  synopsis: "Manages roles that create an entry for each client.",
  description: "The templates are checked with a sample user. The directory is not contacted.",
});

function write(context: RequestContext, _request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const name = nameOf(fields);
  const role = { ...updatedSettings(ROLE_FIELDS, ROLES.read(context.storage, name), fields) };
  for (const ldif of ["creation_ldif", "deletion_ldif", "rollback_ldif"] as const) {
    // LDIF has colons, which base64 lacks.
    if (/^[A-Za-z0-9+/=\s]+$/.test(role[ldif])) role[ldif] = Buffer.from(role[ldif], "base64").toString();
  }
  if (role.max_ttl !== 0 && role.default_ttl > role.max_ttl) throw refused("max_ttl may not be less than default_ttl");
  planUser(context, role, { roleName: name, displayName: "sample", password: "sample" });
  ROLES.write(context.storage, name, role);
  return { kind: "empty" };
}
