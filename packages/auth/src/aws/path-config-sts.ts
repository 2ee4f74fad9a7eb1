/** `config/sts` and `config/sts/:account_id`: the roles that are assumed to look up principals of other accounts. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type OperationDefinition,
  type PathDefinition,
} from "@strongroom/logical";
import { listPath } from "../common/list-path.ts";
import { readAccount, writeAccount } from "./client-entry.ts";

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
    const externalId = fields.get("external_id") ?? readAccount(storage, accountOf(fields))?.externalId ?? "";
    writeAccount(storage, accountOf(fields), { roleArn, externalId });
    return { kind: "empty" };
  },
};

export const pathConfigSts: PathDefinition = definePath({
  pattern: "config/sts/:account_id",
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: {
      summary: "Show the role for an account.",
      handler: ({ storage }, _request, fields) => {
        const account = readAccount(storage, accountOf(fields));
        if (account === undefined) return { kind: "not-found" };
        return { kind: "data", data: { external_id: account.externalId, sts_role: account.roleArn } };
      },
    },
    delete: {
      summary: "Delete the role for an account.",
      handler: ({ storage }, _request, fields) => {
        storage.delete(`config/sts/${accountOf(fields)}`);
        return { kind: "empty" };
      },
    },
  },
  existence: ({ storage }, _request, fields) => readAccount(storage, fields.get("account_id") ?? "") !== undefined,
  synopsis: "Roles in other accounts.",
  description: "The method assumes the role to look up the principals of its account.",
});

export const pathConfigStsList: PathDefinition = listPath({
  pattern: "config/sts",
  folder: "config/sts/",
  what: "accounts",
});

function accountOf(fields: Fields<typeof FIELDS>): string {
  const id = fields.get("account_id") ?? "";
  if (/^\d{1,12}$/.test(id)) return id;
  throw new LogicalError("invalid_field", "an account ID consists of up to 12 digits");
}
