/** The stored choice of alias names and metadata, with the names of the API. The settings for EC2 have no effect. */
import type { LogicalStorage } from "@strongroom/logical";
import { readSharedRow, writeRow } from "../common/rows.ts";

export const IAM_ALIASES = ["role_id", "unique_id", "canonical_arn", "full_arn"] as const;
export const DEFAULT_METADATA: readonly string[] = ["account_id", "auth_type"];

export type IdentityEntry = {
  readonly iam_alias: (typeof IAM_ALIASES)[number];
  readonly iam_metadata: readonly string[];
  readonly ec2_alias: string;
  readonly ec2_metadata: readonly string[];
};

const DEFAULTS: IdentityEntry = {
  iam_alias: "role_id",
  iam_metadata: DEFAULT_METADATA,
  ec2_alias: "role_id",
  ec2_metadata: DEFAULT_METADATA,
};

export function readIdentity(storage: LogicalStorage): IdentityEntry {
  return readSharedRow<IdentityEntry>(storage, "config/identity") ?? DEFAULTS;
}

export function writeIdentity(storage: LogicalStorage, identity: IdentityEntry): void {
  writeRow(storage, "config/identity", identity);
}
