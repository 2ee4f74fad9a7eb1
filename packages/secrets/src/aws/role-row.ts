/** A stored role: `roles/NAME`. Its members have the names of the API. */
import { NamedRows, type SettingsOf } from "@strongroom/logical";

export const CREDENTIAL_TYPES = ["iam_user", "assumed_role", "federation_token", "session_token"] as const;

export type CredentialType = (typeof CREDENTIAL_TYPES)[number];

/** The type of a role with Vault's old field `policy`: a user at `creds/`, and a federation token at `sts/`. */
export const USER_OR_FEDERATION = "iam_user,federation_token";

export const ROLE_FIELDS = {
  credential_type: {
    type: "string",
    choices: CREDENTIAL_TYPES as readonly string[],
    description: "The type of the credentials: iam_user, assumed_role, federation_token or session_token.",
  },
  role_arns: { type: "comma-string-slice", description: "The IAM roles that clients may assume." },
  policy_arns: { type: "comma-string-slice", description: "Managed policies of users, or limits of sessions." },
  policy_document: {
    type: "json",
    meaning: "document",
    size: "large",
    description: "An inline policy of users, or a limit of sessions.",
  },
  iam_groups: { type: "comma-string-slice", description: "Groups that users join, or whose policies limit sessions." },
  iam_tags: { type: "kv-pairs", description: "The tags of users." },
  session_tags: { type: "kv-pairs", description: "The tags of the sessions of an assumed role." },
  external_id: { type: "string", description: "The external ID that the assumed role requires." },
  default_sts_ttl: { type: "duration", description: "The lifetime of credentials of STS (default 1h)." },
  max_sts_ttl: { type: "duration", description: "The longest lifetime that a client may request." },
  user_path: { type: "string", description: "The path of users in IAM (default /)." },
  permissions_boundary_arn: { type: "string", description: "The policy that is the permissions boundary of users." },
  mfa_serial_number: { type: "string", description: "The MFA device whose code a session token requires." },
} as const;

export type RoleRow = Omit<SettingsOf<typeof ROLE_FIELDS>, "credential_type" | "policy_document"> & {
  readonly credential_type: CredentialType | typeof USER_OR_FEDERATION;
  /** Compact JSON, or "". */
  readonly policy_document: string;
};

export const ROLES: NamedRows<RoleRow> = new NamedRows({ folder: "roles/", noun: "role", format: 1, cached: true });

/** Tags as the SDK takes them. An empty list is omitted, because tags require a permission of their own. */
export function tagList(tags: RoleRow["iam_tags"]): { Key: string; Value: string }[] | undefined {
  const list = Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
  return list.length === 0 ? undefined : list;
}
