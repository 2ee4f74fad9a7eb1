/** `config/sts` and `config/sts/:account_id`: the roles that are assumed to look up principals of other accounts. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type OperationDefinition,
  type PathDefinition,
} from "@strongroom/logical";
import { ACCOUNTS } from "./client-row.ts";

const FIELDS = {
  account_id: { type: "string", description: "The ID of the AWS account." },
  sts_role: { type: "string", description: "The ARN of a role in that account that may read its users and roles." },
  external_id: { type: "string", description: "The external ID that the role requires." },
} as const satisfies FieldSchemas;

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Set the role for an account.",
  handler: ({ storage }, _request, fields) => {
    const roleArn = fields.get("sts_role");
    if (!roleArn) throw new LogicalError("invalid_field", "missing sts_role");
    const externalId = fields.get("external_id") ?? ACCOUNTS.read(storage, accountOf(fields))?.externalId ?? "";
    ACCOUNTS.write(storage, accountOf(fields), { roleArn, externalId });
    const isUnused = !/^\d{1,12}$/.test(accountOf(fields));
    return { kind: "empty", warnings: isUnused ? ["No login will use this role: an account_id has 12 digits"] : [] };
  },
};

export const pathConfigSts: PathDefinition = definePath({
  pattern: "config/sts/:account_id",
  object: { noun: "STS role", list: "config/sts" },
  effect: "access",
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: ACCOUNTS.readOperation("Show the role for an account.", accountOf, (account) => ({
      external_id: account.externalId,
      sts_role: account.roleArn,
    })),
    delete: ACCOUNTS.deleteOperation("Delete the role for an account.", accountOf),
  },
  existence: ACCOUNTS.existence(accountOf),
  synopsis: "Roles in other accounts.",
  description: "The method assumes the role to look up the principals of its account.",
});

export const pathConfigStsList: PathDefinition = ACCOUNTS.listPath("config/sts", { paged: true });

function accountOf(fields: Fields<typeof FIELDS>): string {
  return fields.get("account_id") ?? "";
}
