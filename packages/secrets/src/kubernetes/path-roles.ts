/** `roles` and `roles/:name`: the namespaces and permissions of tokens. */
import { NO_SELECTOR, parseSelector } from "@strongroom/cloud/kubernetes";
import {
  definePath,
  type FieldSchemas,
  type Fields,
  type JsonValue,
  type OperationDefinition,
  type PathDefinition,
  type RequestContext,
  refusedField,
  warningsOf,
} from "@strongroom/logical";
import { nameOf } from "../common/name-field.ts";
import { isMalformed, makeUsername, parseUsernameTemplate, sampleInput } from "../common/username-template.ts";
import { checkObjectName, makeName } from "./names.ts";
import { OPEN_ROLES } from "./open-roles.ts";
import { NO_RULES, parseRules } from "./policy-rules.ts";
import { ROLES, type RoleRow, usesMountTtl } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role; case-insensitive." },
  allowed_kubernetes_namespaces: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "The namespaces of tokens; * for all.",
  },
  allowed_kubernetes_namespace_selector: {
    type: "string",
    size: "medium",
    description: "A label selector for further namespaces, in YAML or JSON.",
  },
  service_account_name: { type: "string", description: "An existing service account to create tokens for." },
  kubernetes_role_name: { type: "string", description: "An existing role to bind to a new service account." },
  generated_role_rules: {
    type: "string",
    size: "large",
    description: "The rules of a new role for a new account, in YAML or JSON.",
  },
  kubernetes_role_type: {
    type: "string",
    choices: ["Role", "ClusterRole"],
    meaning: "lower-case",
    description: "Role (default) or ClusterRole.",
  },
  name_template: { type: "string", description: "The template for the names of new objects." },
  extra_labels: { type: "kv-pairs", description: "The labels of new objects." },
  extra_annotations: { type: "kv-pairs", size: "large", description: "The annotations of new objects." },
  token_default_audiences: {
    type: "comma-string-slice",
    description: "The audiences of tokens (default: the API server).",
  },
  token_default_ttl: {
    type: "duration",
    description: "The lifetime of tokens; 0 for the mount's, but at most 8 hours for an existing account.",
  },
  use_mount_ttl: {
    type: "bool",
    description:
      "Without token_default_ttl, the tokens of an existing account last as long as the mount's leases, also beyond 8 hours.",
  },
  token_max_ttl: { type: "duration", description: "The longest lifetime that a client may request." },
} as const satisfies FieldSchemas;

type RoleFields = Fields<typeof FIELDS>;
/** The fields in YAML that the request contains. */
type Manifests = Partial<Pick<RoleRow, "selector" | "rules">>;

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Create or change the role; omitted settings are kept.",
  prepare: (_context, _request, fields) => parseManifests(fields),
  handler: (context, _request, fields) => {
    const name = roleName(fields);
    const stored = ROLES.read(context.storage, name);
    const changed = changedRole({ ...stored, ...(context.prepared as Manifests) }, fields);
    const usesMount = fields.get("use_mount_ttl") ?? (stored && usesMountTtl(stored)) ?? false;
    const role = usesMountTtl(changed) === undefined ? changed : { ...changed, usesMountTtl: usesMount };
    const warnings = checkRole(context, role);
    ROLES.write(context.storage, name, role);
    return { kind: "empty", warnings };
  },
};

export const pathRoles: PathDefinition = definePath({
  pattern: "roles/:name",
  object: { noun: "role", list: "roles" },
  openSettings: OPEN_ROLES,
  form: {
    common: [
      "allowed_kubernetes_namespaces",
      "service_account_name",
      "kubernetes_role_name",
      "generated_role_rules",
      "token_default_ttl",
    ],
  },
  caseless: true,
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: ROLES.readOperation("Show the role.", roleName, roleBody),
    delete: ROLES.deleteOperation("Delete the role. Its tokens live until their leases end.", roleName),
  },
  existence: ROLES.existence(roleName),
  synopsis: "Manages the roles for which tokens are created.",
  description: "Writing to creds/ with the name of the role creates a token.",
});

export const pathRoleList: PathDefinition = ROLES.listPath("roles");

function roleName(fields: RoleFields): string {
  return nameOf(fields).toLowerCase();
}

async function parseManifests(fields: RoleFields): Promise<Manifests> {
  const field = "allowed_kubernetes_namespace_selector";
  const [selector, rules] = [fields.get(field), fields.get("generated_role_rules")];
  return {
    ...(selector !== undefined && { selector: await parseSelector(selector, { field }) }),
    ...(rules !== undefined && { rules: await parseRules(rules) }),
  };
}

function changedRole(before: Partial<RoleRow>, fields: RoleFields): RoleRow {
  const kind = (fields.get("kubernetes_role_type") || before.roleKind || "Role").toLowerCase();
  if (kind !== "role" && kind !== "clusterrole")
    throw refusedField("kubernetes_role_type must be either 'Role' or 'ClusterRole'");
  return {
    namespaces:
      fields.get("allowed_kubernetes_namespaces")?.map((name) => name.toLowerCase()) ?? before.namespaces ?? [],
    selector: before.selector ?? NO_SELECTOR,
    serviceAccount: fields.get("service_account_name") ?? before.serviceAccount ?? "",
    boundRole: fields.get("kubernetes_role_name") ?? before.boundRole ?? "",
    rules: before.rules ?? NO_RULES,
    roleKind: kind === "role" ? "Role" : "ClusterRole",
    nameTemplate: fields.get("name_template") ?? before.nameTemplate ?? "",
    labels: Object.fromEntries(fields.get("extra_labels") ?? Object.entries(before.labels ?? {})),
    annotations: Object.fromEntries(fields.get("extra_annotations") ?? Object.entries(before.annotations ?? {})),
    audiences: fields.get("token_default_audiences") ?? before.audiences ?? [],
    ttlSeconds: fields.get("token_default_ttl") ?? before.ttlSeconds ?? 0,
    maxTtlSeconds: fields.get("token_max_ttl") ?? before.maxTtlSeconds ?? 0,
  };
}

function checkRole(context: RequestContext, role: RoleRow): readonly string[] {
  if (role.namespaces.length === 0 && role.selector.text === "") {
    throw refusedField(
      "the role allows no namespace: set allowed_kubernetes_namespaces or allowed_kubernetes_namespace_selector",
    );
  }
  if ([role.serviceAccount, role.boundRole, role.rules.text].filter((text) => text !== "").length !== 1) {
    throw refusedField(
      "exactly one of service_account_name, kubernetes_role_name and generated_role_rules must be set",
    );
  }
  if (role.maxTtlSeconds > 0 && role.ttlSeconds > role.maxTtlSeconds)
    throw refusedField("token_default_ttl cannot be greater than token_max_ttl");
  // The name becomes a part of a URL.
  if (/[^\w-]/.test(role.serviceAccount)) checkObjectName(role.serviceAccount, { field: "service_account_name" });
  const sample = sampleInput(context);
  if (isMalformed(role.nameTemplate)) parseUsernameTemplate(role.nameTemplate);
  else if (role.nameTemplate !== "") makeUsername(role.nameTemplate, sample);
  return warningsOf("creds/", () => makeName(role, sample));
}

function roleBody(role: RoleRow, name: string): { readonly [key: string]: JsonValue } {
  const usesMount = usesMountTtl(role);
  return {
    allowed_kubernetes_namespace_selector: role.selector.text,
    allowed_kubernetes_namespaces: role.namespaces,
    extra_annotations: role.annotations,
    extra_labels: role.labels,
    generated_role_rules: role.rules.text,
    kubernetes_role_name: role.boundRole,
    kubernetes_role_type: role.roleKind,
    name,
    name_template: role.nameTemplate,
    service_account_name: role.serviceAccount,
    token_default_audiences: role.audiences,
    token_default_ttl: role.ttlSeconds,
    token_max_ttl: role.maxTtlSeconds,
    ...(usesMount !== undefined && { use_mount_ttl: usesMount }),
  };
}
