/** Vault's fields for workload identity federation, with which a mount trades a token of its own for a cloud's credentials. */
import { type FieldSchema, noEffect, readBack, unsupported } from "@strongroom/logical";

type Table<Name extends string> = Readonly<
  Record<Name | "identity_token_audience" | "identity_token_ttl", FieldSchema>
>;

const FEDERATION_ONLY = "Only workload identity federation uses it.";

export const FEDERATION_FIELDS: Table<never> = readBack({
  identity_token_audience: unsupported(
    "string",
    "There is no workload identity federation: give the mount credentials, or let it use the node's own.",
  ),
  identity_token_ttl: noEffect("duration", FEDERATION_ONLY),
});

export const AWS_FEDERATION_FIELDS: Table<"role_arn"> = {
  ...FEDERATION_FIELDS,
  ...readBack({ role_arn: noEffect("string", FEDERATION_ONLY) }),
};

export const GOOGLE_FEDERATION_FIELDS: Table<"service_account_email"> = {
  ...FEDERATION_FIELDS,
  ...readBack({ service_account_email: noEffect("string", FEDERATION_ONLY) }),
};
