/** A stored role: `roles/NAME`. Its members have the names of the API. */
import { NamedRows } from "@strongroom/logical";

export const CREDENTIAL_TYPES = ["iam_user", "assumed_role", "federation_token", "session_token"] as const;

export type CredentialType = (typeof CREDENTIAL_TYPES)[number];

/** The type of a role with Vault's old field `policy`: a user at `creds/`, and a federation token at `sts/`. */
export const USER_OR_FEDERATION = "iam_user,federation_token";

type Tags = Readonly<Record<string, string>>;

export type RoleRow = {
  readonly credential_type: CredentialType | typeof USER_OR_FEDERATION;
  readonly role_arns: readonly string[];
  readonly policy_arns: readonly string[];
  /** Compact JSON, or "". */
  readonly policy_document: string;
  readonly iam_groups: readonly string[];
  readonly iam_tags: Tags;
  readonly session_tags: Tags;
  readonly external_id: string;
  /** In seconds; 0 for the default. */
  readonly default_sts_ttl: number;
  readonly max_sts_ttl: number;
  readonly user_path: string;
  readonly permissions_boundary_arn: string;
  readonly mfa_serial_number: string;
};

export const ROLES: NamedRows<RoleRow> = new NamedRows({ folder: "roles/", noun: "role", format: 1, cached: true });

/** Tags as the SDK takes them. An empty list is omitted, because tags require a permission of their own. */
export function tagList(tags: Tags): { Key: string; Value: string }[] | undefined {
  const list = Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
  return list.length === 0 ? undefined : list;
}
