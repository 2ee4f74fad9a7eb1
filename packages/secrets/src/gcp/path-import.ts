/** `roleset/:name/import` and `static-account/:name/import`: take over what another server has created in Google Cloud. */
import { serviceAccountOf } from "@strongroom/cloud/providers";
import { definePath, OUTSIDE_LIMIT_MS, type PathDefinition, refusedField } from "@strongroom/logical";
import { PAUSED_FIELD } from "../common/cloud-objects.ts";
import { nameOf } from "../common/name-field.ts";
import type { AccountObjects } from "./account-objects.ts";
import { ACCOUNT_FIELDS, type AccountRow, changedSettings, EMAIL_FIELD, emailOf, NAME_FIELD } from "./account-rows.ts";
import { refuseOwnAccount } from "./config-row.ts";

export function pathImport(folder: "roleset" | "static-account", objects: AccountObjects): PathDefinition {
  return definePath({
    pattern: `${folder}/:name/import`,
    effect: { class: "setting", also: `${folder}/:name` },
    sudo: true,
    fields: {
      ...NAME_FIELD,
      ...ACCOUNT_FIELDS,
      ...EMAIL_FIELD,
      ...PAUSED_FIELD,
      project: { type: "string", description: "The ID of the account's project.", default: "" },
      key_file: {
        type: "string",
        secret: true,
        size: "medium",
        description: "The key for access tokens.",
        default: "",
      },
    },
    operations: {
      update: {
        summary: "Store an account of another server, with its bindings and its key.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: (context, _request, fields) => {
          if (!fields.get("paused")) return objects.adopt(context, nameOf(fields), undefined);
          const [settings, email] = [changedSettings(undefined, fields), emailOf(undefined, fields)];
          const account = { email, project: fields.get("project"), uniqueId: "" };
          if (!/^[a-z-][a-z\d.:-]*$/.test(account.project)) throw refusedField("project must be the ID of a project");
          refuseOwnAccount(context.storage, email);
          const key = settings.secret_type === "access_token" ? checkedKey(fields.get("key_file"), account) : undefined;
          return objects.adopt(context, nameOf(fields), { ...settings, account, granted: settings.bindings, key });
        },
      },
    },
    synopsis: "Takes over a service account, for `strongroom import -complete`.",
    description:
      "It is paused: it gives tokens and keys, but cannot be changed, and deleting it leaves the cloud as it is.",
  });
}

function checkedKey(file: string, { email }: AccountRow["account"]): AccountRow["key"] {
  const { client_email, private_key_id: mark } = serviceAccountOf(file);
  if (client_email !== email || mark === "") throw refusedField("key_file must be a key of service_account_email");
  return { mark, file };
}
