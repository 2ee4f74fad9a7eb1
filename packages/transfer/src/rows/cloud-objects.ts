/** Rolesets, static accounts and roles with `persist_app`. They keep what the source has created for them in the cloud. */
import { type Body, put } from "../import/kind.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { joining, NOT_IN_SNAPSHOT } from "./joins.ts";
import type { Joiner, RowImporter } from "./row-importer.ts";

const adopting =
  (read: (row: StoredJson) => Body): Joiner =>
  (item, { rows }) => {
    if (item.kind.obstacle?.(item.body, item) === undefined) return undefined;
    const row = rows.get(item.kind.path + item.name)?.json();
    if (row === undefined) return NOT_IN_SNAPSHOT;
    const secrets = read(row);
    return {
      secrets,
      fits: ({ body }) => body["paused"] === true,
      write: async ({ target, body }) => void (await put(target, `${item.path}/import`, { ...body, ...secrets })),
    };
  };

const googleAccount = adopting((row) => {
  const account = row.has("AccountId") ? row.object("AccountId") : row;
  const key_file = row.object("TokenGen").bytes("B64KeyJSON").toString();
  return { service_account_email: account.text("EmailOrId"), project: account.text("Project"), key_file };
});

const azureApplication = adopting((row) => ({
  managed_application_object_id: row.text("managed_application_object_id"),
  application_id: row.text("application_id"),
  sp_object_id: row.text("sp_object_id"),
  role_assignment_ids: row.texts("role_assignment_ids"),
}));

export const CLOUD_ROWS: RowImporter = joining("objects in the cloud", {
  gcp: { "roleset/": googleAccount, "static-account/": googleAccount },
  azure: { "roles/": azureApplication },
});
