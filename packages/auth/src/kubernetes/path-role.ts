/** `role` and `role/:name`: binds service accounts to policies. */
import { type LabelSelector, NO_SELECTOR, parseSelector } from "@strongroom/cloud/kubernetes";
import {
  type FieldSchemas,
  type Fields,
  isChoice,
  type OpenSetting,
  type PathDefinition,
  refusedField,
} from "@strongroom/logical";
import { roleName } from "../common/names.ts";
import { rolePath } from "../common/role-path.ts";
import { changedSettings, TOKEN_FIELDS } from "../common/token-settings.ts";
import { ROLES, type RoleRow } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The role's name; case-insensitive." },
  bound_service_account_names: { type: "comma-string-slice", description: "Names of accounts; * stands for any text." },
  bound_service_account_namespaces: {
    type: "comma-string-slice",
    description: "The namespaces of the service accounts; * is a wildcard.",
  },
  bound_service_account_namespace_selector: {
    type: "string",
    size: "medium",
    description: "A label selector for further namespaces, in YAML or JSON.",
  },
  audience: {
    type: "string",
    description: "An audience that the token must have (default: the API server's, vault or strongroom).",
  },
  allow_any_audience: {
    type: "bool",
    description: "Whether a role without audience also admits tokens that were issued for other services.",
  },
  alias_name_source: {
    type: "string",
    choices: ["serviceaccount_uid", "serviceaccount_name"],
    description: "The source of the alias's name: serviceaccount_uid (default) or serviceaccount_name.",
  },
  ...TOKEN_FIELDS,
} as const satisfies FieldSchemas;

type RoleFields = Fields<typeof FIELDS>;

const ANY_AUDIENCE: OpenSetting = {
  name: "any_audience",
  risk: "A Kubernetes role admits a pod's token for another service, so that service can log in as the pod.",
  advice: "If the role's clients have tokens for an audience of their own, write audience=NAME instead.",
  safer: {
    here: "It admits the audiences of the API server, `vault` and `strongroom`.",
    field: "allow_any_audience=true",
  },
  when: [{ allow_any_audience: true }],
  mends: [{ set: { allow_any_audience: false } }],
  vault: { when: [{ audience: false }], lacksField: true },
};

export const pathRole: PathDefinition = rolePath(ROLES, {
  openSettings: [ANY_AUDIENCE],
  form: {
    required: ["bound_service_account_names"],
    common: ["bound_service_account_namespaces", "audience", "token_policies", "token_ttl", "token_max_ttl"],
  },
  fields: FIELDS,
  prepare: async (_context, _request, fields) => {
    const field = "bound_service_account_namespace_selector";
    const text = fields.get(field);
    return text === undefined ? undefined : parseSelector(text, { field });
  },
  handler: ({ storage, prepared }, _request, fields) => {
    const name = roleName(fields);
    ROLES.write(storage, name, changedRole(ROLES.read(storage, name), fields, prepared as LabelSelector | undefined));
    return { kind: "empty" };
  },
  bodyOf: (role) => ({
    alias_name_source: role.aliasSource,
    ...(role.audience !== "" && { audience: role.audience }),
    ...(role.audience === "" && role.allowsAnyAudience && { allow_any_audience: true }),
    bound_service_account_names: role.names,
    bound_service_account_namespace_selector: role.selector.text,
    bound_service_account_namespaces: role.namespaces,
  }),
  description: "A service account that is bound to a role gets a token with the role's settings.",
});

export const pathRoleList: PathDefinition = ROLES.listPath("role", { paged: true });

function changedRole(before: RoleRow | undefined, fields: RoleFields, selector: LabelSelector | undefined): RoleRow {
  const aliasSource = fields.get("alias_name_source") || before?.aliasSource || "serviceaccount_uid";
  if (!isChoice(FIELDS.alias_name_source, aliasSource)) {
    throw refusedField("alias_name_source must be serviceaccount_uid or serviceaccount_name");
  }
  const audience = fields.get("audience") ?? before?.audience ?? "";
  const allowedAny = before?.audience === "" && before.allowsAnyAudience;
  const role: RoleRow = {
    names: fields.get("bound_service_account_names") ?? before?.names ?? [],
    namespaces: fields.get("bound_service_account_namespaces") ?? before?.namespaces ?? [],
    selector: selector ?? before?.selector ?? NO_SELECTOR,
    audience,
    allowsAnyAudience: audience === "" && (fields.get("allow_any_audience") ?? allowedAny),
    aliasSource,
    token: changedSettings(before?.token, fields),
  };
  if (role.names.length === 0) throw refusedField('"bound_service_account_names" can not be empty');
  if (role.namespaces.length === 0 && role.selector.text === "") {
    throw refusedField(
      '"bound_service_account_namespaces" can not be empty if "bound_service_account_namespace_selector" is not set',
    );
  }
  if ([role.names, role.namespaces].some((patterns) => patterns.length > 1 && patterns.includes("*"))) {
    throw refusedField('can not mix "*" with values');
  }
  return role;
}
