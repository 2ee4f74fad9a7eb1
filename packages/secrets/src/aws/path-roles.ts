/** `roles` and `roles/:name`: the kind of credentials, and their permissions. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  type JsonNode,
  type PathDefinition,
  refusedField,
  updatedSettings,
} from "@strongroom/logical";
import { fromUtf8, orUndefined } from "@strongroom/runtime";
import { addressNameOf } from "../common/name-field.ts";
import {
  CREDENTIAL_TYPES,
  type CredentialType,
  ROLE_FIELDS,
  ROLES,
  type RoleRow,
  USER_OR_FEDERATION,
} from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  ...ROLE_FIELDS,
  policy: {
    type: "json",
    meaning: "document",
    size: "large",
    derives: ["credential_type", "policy_document"],
    description: "Replaces the role by one with this inline policy, for users at creds/ and federation tokens at sts/.",
  },
  arn: {
    type: "string",
    derives: ["credential_type", "policy_arns", "role_arns"],
    description: "Replaces the role by one that assumes this IAM role, or whose users get this managed policy.",
  },
} as const satisfies FieldSchemas;

const WITH_POLICIES: readonly CredentialType[] = ["iam_user", "assumed_role", "federation_token"];
const OF_STS: readonly CredentialType[] = ["assumed_role", "federation_token", "session_token"];

/** A setting of another type is refused: it would look like a restriction and have no effect. */
const TYPES_OF_SETTINGS: readonly (readonly [keyof RoleRow, readonly CredentialType[]])[] = [
  ["role_arns", ["assumed_role"]],
  ["policy_arns", WITH_POLICIES],
  ["policy_document", WITH_POLICIES],
  ["iam_groups", WITH_POLICIES],
  ["iam_tags", ["iam_user"]],
  ["session_tags", ["assumed_role"]],
  ["external_id", ["assumed_role"]],
  ["default_sts_ttl", OF_STS],
  ["max_sts_ttl", OF_STS],
  ["user_path", ["iam_user"]],
  ["permissions_boundary_arn", ["iam_user"]],
  ["mfa_serial_number", ["session_token"]],
];

export const pathRoles: PathDefinition = definePath({
  pattern: "roles/:name",
  object: { noun: "role", list: "roles" },
  form: {
    required: ["credential_type"],
    common: ["role_arns", "policy_arns", "policy_document", "default_sts_ttl"],
    conditions: TYPES_OF_SETTINGS.map(([field, is]) => ({ when: "credential_type", is, fields: [field] })),
  },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Create or change the role; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const name = addressNameOf(fields);
        const role = roleOfOldField(fields) ?? changedRole(ROLES.read(storage, name), fields);
        ROLES.write(storage, name, checked(role));
        const ignoresTags = isSet(role.iam_tags) && role.credential_type !== "iam_user";
        return { kind: "empty", warnings: ignoresTags ? ["iam_tags apply only to the credential_type iam_user"] : [] };
      },
    },
    read: ROLES.readOperation("Show the role.", addressNameOf, (role) => role),
    delete: ROLES.deleteOperation("Delete the role. Its credentials live until their leases end.", addressNameOf),
  },
  synopsis: "Manages the roles for which credentials are created.",
  description: "Reading creds/ with the name of the role creates credentials.",
});

export const pathRoleList: PathDefinition = ROLES.listPath("roles");

/** `policy` and `arn` each describe a whole role. Undefined without them. */
function roleOfOldField(fields: Fields<typeof FIELDS>): RoleRow | undefined {
  const [node, arn] = [fields.get("policy"), fields.get("arn")];
  const policy_document = node === undefined ? "" : compactPolicy(node);
  if (policy_document === "" && !arn) return undefined;
  const rest = changedRole({ credential_type: "iam_user" }, fields);
  if (
    (policy_document && arn) ||
    fields.has("credential_type") ||
    TYPES_OF_SETTINGS.some(([name]) => isSet(rest[name]))
  )
    throw refusedField(
      "policy and arn cannot be combined with other settings: use policy_document, policy_arns or role_arns",
    );
  if (!arn) return { ...rest, credential_type: USER_OR_FEDERATION, policy_document };
  const kind = /^arn:[\w-]+:iam::\w+:(policy|role)\/./.exec(arn)?.[1];
  if (kind === undefined) throw refusedField("arn must be the ARN of an IAM role or policy");
  return kind === "role"
    ? { ...rest, credential_type: "assumed_role", role_arns: [arn] }
    : { ...rest, policy_arns: [arn] };
}

function changedRole(before: Partial<RoleRow> | undefined, fields: Fields<typeof FIELDS>): RoleRow {
  const given = fields.get("credential_type") ?? before?.credential_type;
  const type = ([...CREDENTIAL_TYPES, USER_OR_FEDERATION] as const).find((known) => known === given);
  if (type === undefined) throw refusedField(`credential_type must be one of ${CREDENTIAL_TYPES.join(", ")}`);
  const document = fields.get("policy_document");
  const policy_document = document === undefined ? (before?.policy_document ?? "") : compactPolicy(document);
  return { ...updatedSettings(ROLE_FIELDS, before, fields), credential_type: type, policy_document };
}

function checked(role: RoleRow): RoleRow {
  const own = role.credential_type.split(",") as CredentialType[];
  for (const [name, types] of TYPES_OF_SETTINGS) {
    if (name !== "iam_tags" && isSet(role[name]) && !own.every((type) => types.includes(type)))
      throw refusedField(`${name} is only valid for the credential_type ${types.join(" or ")}`);
  }
  if (role.max_sts_ttl > 0 && role.default_sts_ttl > role.max_sts_ttl)
    throw refusedField("default_sts_ttl must not be greater than max_sts_ttl");
  if (!/^(?:\/(?:[!-~]{1,510}\/)?)?$/.test(role.user_path)) throw refusedField("user_path must begin and end with /");
  if (!/^(?:arn:[\w-]+:iam::\w+:policy\/.+)?$/.test(role.permissions_boundary_arn)) {
    throw refusedField("permissions_boundary_arn must be the ARN of an IAM policy");
  }
  return role;
}

function isSet(value: RoleRow[keyof RoleRow]): boolean {
  return Boolean(typeof value === "object" ? Object.keys(value).length : value);
}

/** Clients send the object itself, or its JSON in a string. AWS limits the length of a policy, so blanks are removed. */
function compactPolicy(node: JsonNode): string {
  const text = (node.asString() ?? fromUtf8(node.bytes())).trim();
  if (text === "") return "";
  const compact = text.startsWith("{") ? orUndefined(() => JSON.stringify(JSON.parse(text))) : undefined;
  if (compact !== undefined) return compact;
  throw refusedField("cannot parse policy document: it must be a JSON object");
}
