/** `role/NAME`: binds principals of Entra ID, and the resources that they run on, to policies. */
import { type PathDefinition, refusedField, updatedSettings } from "@strongroom/logical";
import { roleName } from "../common/names.ts";
import { rolePath } from "../common/role-path.ts";
import { changedSettings, TOKEN_FIELDS } from "../common/token-settings.ts";
import { type AzureRole, BOUND_FIELDS, bindsResource, ROLES, restricts } from "./rows.ts";

const FIELDS = {
  name: { type: "string", description: "The role's name; case-insensitive." },
  ...BOUND_FIELDS,
  ...TOKEN_FIELDS,
} as const;

export const pathRole: PathDefinition = rolePath(ROLES, {
  form: {
    common: [
      "bound_service_principal_ids",
      "bound_group_ids",
      "bound_subscription_ids",
      "bound_resource_groups",
      "token_policies",
      "token_ttl",
      "token_max_ttl",
    ],
  },
  fields: FIELDS,
  handler: ({ storage }, _request, fields) => {
    const before = ROLES.read(storage, roleName(fields));
    const token = changedSettings(before?.token, fields);
    const role = { ...updatedSettings(BOUND_FIELDS, before, fields), token };
    checkBounds(role);
    ROLES.write(storage, roleName(fields), role);
    return { kind: "empty" };
  },
  bodyOf: (bounds) => bounds,
  description: "A principal that meets all bounds gets a token with the role's settings.",
});

/** No role admits the whole tenant. */
function checkBounds(role: AzureRole): void {
  const lists = [role.bound_service_principal_ids, role.bound_group_ids];
  if (lists.some((ids) => ids.includes("*") && ids.length > 1))
    throw refusedField("a list of principals or groups cannot have * and further entries");
  if (lists.some(restricts) || (lists.flat().length <= 1 && bindsResource(role))) return;
  throw refusedField(
    "must have at least one bound constraint when creating/updating a role: name IDs in bound_service_principal_ids or bound_group_ids, or bind a resource and set at most one of them to *",
  );
}
