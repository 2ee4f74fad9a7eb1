/** The three kinds of service accounts that a mount serves, and the fields that they share. */

import type { GoogleAccount, GoogleAccounts } from "@strongroom/cloud/engines";
import { type Fields, invalidField, NamedRows, refused, refusedField } from "@strongroom/logical";
import type { Pausable } from "../common/cloud-objects.ts";
import { type Bindings, parseBindings } from "./bindings.ts";

const SECRET_TYPES = ["access_token", "service_account_key"] as const;

export interface AccountSettings {
  readonly secret_type: (typeof SECRET_TYPES)[number];
  readonly token_scopes: readonly string[];
  readonly bindings: Bindings;
}

/** A roleset or a static account. */
export interface AccountRow extends AccountSettings, Pausable {
  readonly account: GoogleAccount;
  /** Those of the bindings that the engine has added. The account may have had the others before. */
  readonly granted: Bindings;
  /** The key that access tokens are requested with. */
  readonly key?: { readonly mark: string; readonly file: string } | undefined;
}

export interface ImpersonationRow {
  readonly account: GoogleAccount;
  readonly token_scopes: readonly string[];
  /** The lifetime of a token in seconds, or 0 for the default. */
  readonly ttl: number;
}

export const ROLESETS: NamedRows<AccountRow> = new NamedRows({ folder: "roleset/", noun: "roleset", format: 1 });

export const STATIC_ACCOUNTS: NamedRows<AccountRow> = new NamedRows({
  folder: "static-account/",
  noun: "static account",
  format: 1,
});

export const IMPERSONATIONS: NamedRows<ImpersonationRow> = new NamedRows({
  folder: "impersonated-account/",
  noun: "impersonated account",
  format: 1,
});

export const NAME_FIELD = { name: { type: "string", description: "The name in this mount." } } as const;

export const EMAIL_FIELD = {
  service_account_email: { type: "string", description: "The address of an existing service account." },
} as const;

export const ACCOUNT_FIELDS = {
  secret_type: {
    type: "string",
    choices: SECRET_TYPES as readonly string[],
    description: "What clients get: access_token (default) or service_account_key.",
  },
  token_scopes: { type: "comma-string-slice", description: "The OAuth scopes of access tokens." },
  bindings: {
    type: "string",
    size: "medium",
    description: 'The roles of the account, as resource "NAME" { roles = […] } in HCL, JSON or base64 of either.',
  },
} as const;

/** `before` with the fields of the request. Throws `LogicalError`. */
export function changedSettings(
  before: AccountRow | undefined,
  fields: Fields<typeof ACCOUNT_FIELDS>,
): AccountSettings {
  const given = unchanged("secret_type", { given: fields.get("secret_type"), stored: before?.secret_type });
  const secret_type = SECRET_TYPES.find((type) => type === (given || "access_token"));
  if (secret_type === undefined) throw invalidField(`secret_type must be ${SECRET_TYPES.join(" or ")}`);
  const text = fields.get("bindings");
  const bindings = text === undefined ? (before?.bindings ?? {}) : parseBindings(text);
  const scopes = fields.get("token_scopes") ?? before?.token_scopes ?? [];
  return { secret_type, bindings, token_scopes: secret_type === "access_token" ? checkedScopes(scopes) : [] };
}

export function checkedScopes(scopes: readonly string[]): readonly string[] {
  if (scopes.length > 0 && scopes.every((scope) => /^[!-~]+$/.test(scope))) return scopes;
  throw refusedField("access tokens need token_scopes, such as https://www.googleapis.com/auth/cloud-platform");
}

/** Returns the value of a setting that cannot be changed, or "". Throws `LogicalError`. */
export function unchanged(name: string, { given, stored }: Record<"given" | "stored", string | undefined>): string {
  if (given && stored && given !== stored) throw refusedField(`${name} cannot be changed: create another object`);
  return given || stored || "";
}

/** Returns the address that a request names or a row has. Throws `LogicalError`. */
export function emailOf(
  before: { readonly account: GoogleAccount } | undefined,
  fields: Fields<typeof EMAIL_FIELD>,
): string {
  const given = fields.get("service_account_email");
  const email = unchanged("service_account_email", { given, stored: before?.account.email });
  if (/^[a-z\d][a-z\d._-]*@[a-z\d.-]+$/.test(email)) return email;
  throw refusedField("service_account_email must be the address of a service account, in lower case");
}

/** Throws `LogicalError` if Google has no such account. */
export async function existingAccount(accounts: GoogleAccounts, email: string): Promise<GoogleAccount> {
  const account = await accounts.find({ project: "-", email });
  if (account === undefined) throw refused(`the service account ${email} does not exist`);
  return account;
}
