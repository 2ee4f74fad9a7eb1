/** `config/identity`: the names of aliases, and the metadata of aliases and tokens. */
import { definePath, invalidField, type PathDefinition } from "@strongroom/logical";
import { DEFAULT_METADATA, IAM_ALIASES, IDENTITY, readIdentity } from "./identity-row.ts";

const IAM_METADATA = [
  "canonical_arn",
  "client_arn",
  "client_user_id",
  "inferred_aws_region",
  "inferred_entity_id",
  "inferred_entity_type",
];
const EC2_METADATA = ["ami_id", "instance_id", "region"];
const EC2_ALIASES = ["role_id", "instance_id", "image_id"];

export const pathConfigIdentity: PathDefinition = definePath({
  pattern: "config/identity",
  object: { noun: "identity settings" },
  effect: "access",
  fields: {
    iam_alias: {
      type: "string",
      choices: IAM_ALIASES,
      description: "The source of the alias's name: role_id (default), unique_id, canonical_arn or full_arn.",
    },
    iam_metadata: {
      type: "comma-string-slice",
      description:
        "The facts about a caller to record: account_id, auth_type, canonical_arn, client_arn or client_user_id. default stands for the first two.",
    },
    ec2_alias: {
      type: "string",
      lacking: "no-effect",
      description: "There are no EC2 logins.",
    },
    ec2_metadata: {
      type: "comma-string-slice",
      lacking: "no-effect",
      description: "There are no EC2 logins.",
    },
  },
  operations: {
    update: {
      summary: "Choose alias names and metadata; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const before = readIdentity(storage);
        IDENTITY.write(storage, {
          iam_alias: aliasAmong(IAM_ALIASES, fields.get("iam_alias") ?? before.iam_alias),
          iam_metadata: metadataOf("iam", fields.get("iam_metadata") ?? before.iam_metadata),
          ec2_alias: aliasAmong(EC2_ALIASES, fields.get("ec2_alias") ?? before.ec2_alias),
          ec2_metadata: metadataOf("ec2", fields.get("ec2_metadata") ?? before.ec2_metadata),
        });
        return { kind: "empty" };
      },
    },
    read: { summary: "Show the choice.", handler: ({ storage }) => ({ kind: "data", data: readIdentity(storage) }) },
  },
  synopsis: "Configures the identities of logins.",
  description: "By default, all callers of a role share one entity.",
});

function aliasAmong<T extends string>(known: readonly T[], given: string): T {
  const alias = known.find((name) => name === given);
  if (alias === undefined) throw invalidField(`the alias must be one of ${known.join(", ")}`);
  return alias;
}

function metadataOf(login: "ec2" | "iam", given: readonly string[]): readonly string[] {
  if (given.length === 1 && given[0] === "default") return DEFAULT_METADATA;
  const known = [...DEFAULT_METADATA, ...(login === "iam" ? IAM_METADATA : EC2_METADATA)];
  if (given.every((name) => known.includes(name))) return given;
  throw invalidField(`the metadata contains an unavailable field, please select from ${known.join(", ")}`);
}
