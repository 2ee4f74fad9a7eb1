/** `role`, `roles` and `role/:role`: binds IAM principals to policies. */
import { isDeepStrictEqual } from "node:util";
import {
  boundedWait,
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  NEEDS_PREPARE,
  noEffect,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  readBack,
  refusedField,
  unsupported,
  warningsOf,
} from "@strongroom/logical";
import { toUuid } from "@strongroom/runtime";
import { nameOf } from "../common/names.ts";
import { changedSettings, DELETE_ROLE_SUMMARY, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { lookUpPrincipal, type Principal, parsePrincipal } from "./principal.ts";
import { ROLES, type RoleRow } from "./role-row.ts";

const BY_PRINCIPAL = "There are no EC2 logins: bind the role of the instance's profile with bound_iam_principal_arn.";
/** Ignoring a restriction on instances would admit more callers than the operator intends. */
const INSTANCE_BINDING = unsupported("comma-string-slice", BY_PRINCIPAL);

const FIELDS = {
  role: { type: "string", description: "The role's name; case-insensitive." },
  auth_type: { type: "string", description: "Only iam is supported." },
  bound_iam_principal_arn: { type: "comma-string-slice", description: "ARNs of IAM users and roles; may end in *." },
  resolve_aws_unique_ids: { type: "bool", description: "Bind to unique IDs instead of names (default true)." },
  ...TOKEN_FIELDS,
  ...readBack({
    bound_account_id: INSTANCE_BINDING,
    bound_ami_id: INSTANCE_BINDING,
    bound_ec2_instance_id: INSTANCE_BINDING,
    bound_iam_instance_profile_arn: INSTANCE_BINDING,
    bound_iam_role_arn: INSTANCE_BINDING,
    bound_region: INSTANCE_BINDING,
    bound_subnet_id: INSTANCE_BINDING,
    bound_vpc_id: INSTANCE_BINDING,
    disallow_reauthentication: unsupported("bool", BY_PRINCIPAL),
    inferred_entity_type: unsupported("string", BY_PRINCIPAL),
    role_tag: unsupported("string", BY_PRINCIPAL),
    allow_instance_migration: noEffect("bool", "There are no EC2 logins."),
    inferred_aws_region: noEffect("string", "There are no EC2 logins."),
  }),
} as const satisfies FieldSchemas;

type RoleFields = Fields<typeof FIELDS>;

interface Change {
  readonly before: RoleRow | undefined;
  readonly after: RoleRow;
}

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Create or change a role; omitted settings are kept.",
  longestMs: OUTSIDE_LIMIT_MS,
  prepare: (context, _request, fields) => changeOf(context, fields),
  handler: ({ storage, prepared }, _request, fields) => {
    const { before, after } = prepared as Change;
    if (!isDeepStrictEqual(before, ROLES.read(storage, roleName(fields)))) return NEEDS_PREPARE;
    ROLES.write(storage, roleName(fields), after);
    return { kind: "empty", warnings: warningsOf("Some logins", () => after.arns.map(boundPrincipal)) };
  },
};

export const pathRole: PathDefinition = definePath({
  pattern: "role/:role",
  object: { noun: "role", list: "role", grantsLogins: true, computed: ["bound_iam_principal_id"] },
  form: { required: ["bound_iam_principal_arn"], common: ["token_policies", "token_ttl", "token_max_ttl"] },
  caseless: true,
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: ROLES.readOperation("Show a role.", roleName, (role) => ({
      auth_type: "iam",
      bound_iam_principal_arn: role.arns,
      bound_iam_principal_id: role.uniqueIds,
      resolve_aws_unique_ids: role.resolvesIds,
      role_id: role.roleId,
      ...settingsBody(role.token),
    })),
    delete: ROLES.deleteOperation(DELETE_ROLE_SUMMARY, roleName),
  },
  existence: ROLES.existence(roleName),
  synopsis: "Manage a role.",
  description: "A principal that is bound to a role gets a token with the role's settings.",
});

export const pathRoleLists: readonly PathDefinition[] = ["role", "roles"].map((pattern) =>
  ROLES.listPath(pattern, { paged: true, sameAs: "role" }),
);

function roleName(fields: RoleFields): string {
  return nameOf(fields.get("role"), "role name");
}

async function changeOf(context: PrepareContext, fields: RoleFields): Promise<Change> {
  if ((fields.get("auth_type") || "iam") !== "iam")
    throw refusedField("auth_type must be iam: an EC2 instance logs in with the role of its profile");
  const before = ROLES.read(context.storage, roleName(fields));
  const token = changedSettings(before?.token, fields);
  const arns = fields.get("bound_iam_principal_arn") ?? before?.arns ?? [];
  if (arns.length === 0) throw refusedField("the role admits no principal: give their ARNs in bound_iam_principal_arn");
  const resolvesIds = fields.get("resolve_aws_unique_ids") ?? before?.resolvesIds ?? true;
  if (before?.resolvesIds === true && !resolvesIds)
    throw refusedField("resolve_aws_unique_ids cannot be turned off: delete the role and create it again");
  // A change of other settings must not admit a principal that has taken over a bound name.
  const keepsIds = before?.resolvesIds === true && !fields.has("bound_iam_principal_arn");
  const uniqueIds = keepsIds
    ? before.uniqueIds
    : await uniqueIdsOf(context, resolvesIds ? arns.flatMap(boundPrincipal) : []);
  return {
    before,
    after: { roleId: before?.roleId ?? toUuid(context.entropy.bytes(16)), arns, resolvesIds, uniqueIds, token },
  };
}

/** The ARN of a session is not resolved: that would admit all sessions of its role. */
function boundPrincipal(arn: string): Principal | [] {
  if (arn.endsWith("*")) return [];
  const principal = arn.split(":")[2] === "iam" ? parsePrincipal(arn) : undefined;
  if (principal === undefined)
    throw refusedField("bound_iam_principal_arn must be ARNs of IAM users or roles, or patterns that end in *");
  return principal;
}

async function uniqueIdsOf(context: PrepareContext, principals: readonly Principal[]): Promise<readonly string[]> {
  const { signal } = boundedWait(context.signal);
  const ids: string[] = [];
  for (const principal of principals) {
    try {
      ids.push((await lookUpPrincipal(context, principal, signal)).uniqueId);
    } catch (error) {
      if (!(error instanceof LogicalError)) throw error;
      throw refusedField(`unable to resolve ARN "${principal.canonicalArn}" to its unique ID: ${error.message}`);
    }
  }
  return ids;
}
