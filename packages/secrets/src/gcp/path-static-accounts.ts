/** `static-account/:name`: an existing service account, for which the engine manages keys and bindings. */
import { definePath, type OperationDefinition, OUTSIDE_LIMIT_MS, type PathDefinition } from "@strongroom/logical";
import { nameOf } from "../common/name-field.ts";
import { type AccountObjects, provision } from "./account-objects.ts";
import { ACCOUNT_FIELDS, changedSettings, EMAIL_FIELD, emailOf, NAME_FIELD, STATIC_ACCOUNTS } from "./account-rows.ts";
import { type Connect, refuseOwnAccount } from "./config-row.ts";
import { requireSecretType } from "./path-tokens.ts";

const FIELDS = { ...NAME_FIELD, ...ACCOUNT_FIELDS, ...EMAIL_FIELD } as const;

export function staticAccountPaths(objects: AccountObjects, connect: Connect): readonly PathDefinition[] {
  const write: OperationDefinition<typeof FIELDS> = {
    summary: "Create or change the static account.",
    longestMs: OUTSIDE_LIMIT_MS,
    handler: (context, _request, fields) => {
      const name = nameOf(fields);
      const before = STATIC_ACCOUNTS.read(context.storage, name);
      const wanted = { name, settings: changedSettings(before, fields), email: emailOf(before, fields) };
      refuseOwnAccount(context.storage, wanted.email);
      return provision(context, objects, connect, wanted);
    },
  };
  return [
    STATIC_ACCOUNTS.listPath("static-account"),
    STATIC_ACCOUNTS.listPath("static-accounts", { sameAs: "static-account" }),
    definePath({
      pattern: "static-account/:name",
      object: { noun: "static account", list: "static-account" },
      trash: objects.trashRule("If it has bindings or a key, they are deleted at Google, unless it is paused."),
      fields: FIELDS,
      existence: STATIC_ACCOUNTS.existence(nameOf),
      operations: {
        create: write,
        update: write,
        read: STATIC_ACCOUNTS.readOperation("Show the static account.", nameOf, (row) => ({
          ...(row.paused && { paused: true }),
          secret_type: row.secret_type,
          service_account_email: row.account.email,
          service_account_project: row.account.project,
          ...(Object.keys(row.bindings).length > 0 && { bindings: row.bindings }),
          ...(row.secret_type === "access_token" && { token_scopes: row.token_scopes }),
        })),
        delete: {
          summary:
            "Delete the bindings and the key that the engine has added. Leased keys live until their leases end.",
          longestMs: OUTSIDE_LIMIT_MS,
          handler: (context, _request, fields) => objects.delete(context, nameOf(fields)),
        },
      },
      synopsis: "Manages the use of existing service accounts.",
      description: "Clients get tokens or keys of the account. Omitted settings are kept.",
    }),
    definePath({
      pattern: "static-account/:name/rotate-key",
      effect: { class: "root-rotation", also: "static-account/:name" },
      fields: NAME_FIELD,
      operations: {
        update: {
          summary: "Replace the key with which the engine requests access tokens of the account.",
          longestMs: OUTSIDE_LIMIT_MS,
          handler: (context, _request, fields) => {
            const name = nameOf(fields);
            const row = STATIC_ACCOUNTS.require(context.storage, name);
            requireSecretType(row, "access_token");
            const wanted = { name, settings: row, email: row.account.email };
            return provision(context, objects, connect, { ...wanted, renewsKey: true });
          },
        },
      },
      synopsis: "Replaces the key of a static account.",
      description: "Tokens that were issued stay valid until they expire.",
    }),
  ];
}
