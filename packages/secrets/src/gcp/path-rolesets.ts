/** `roleset/:name`: a service account that the engine creates, with its bindings. */
import { isDeepStrictEqual } from "node:util";
import {
  definePath,
  type Fields,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  refusedField,
} from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import { nameOf } from "../common/name-field.ts";
import { type AccountObjects, provision } from "./account-objects.ts";
import { ACCOUNT_FIELDS, changedSettings, NAME_FIELD, ROLESETS, unchanged } from "./account-rows.ts";
import type { Connect } from "./config-row.ts";
import { requireSecretType } from "./path-tokens.ts";

const FIELDS = {
  ...NAME_FIELD,
  ...ACCOUNT_FIELDS,
  project: { type: "string", description: "The ID of the project in which the account is created." },
} as const;

export function rolesetPaths(objects: AccountObjects, connect: Connect): readonly PathDefinition[] {
  const write: OperationDefinition<typeof FIELDS> = {
    summary: "Create or change the roleset. Other bindings replace its account, which ends its keys and tokens.",
    longestMs: OUTSIDE_LIMIT_MS,
    handler: (context, _request, fields) => {
      const name = nameOf(fields);
      const before = ROLESETS.read(context.storage, name);
      const settings = changedSettings(before, fields);
      const project = unchanged("project", { given: fields.get("project"), stored: before?.account.project });
      if (!/^[a-z][a-z\d-]{2,29}$/.test(project)) throw refusedField("project must be the ID of a project");
      if (Object.keys(settings.bindings).length === 0) throw refusedField("a roleset needs bindings");
      const keepsAccount = before !== undefined && isDeepStrictEqual(before.bindings, settings.bindings);
      const email = keepsAccount ? before.account.email : newEmail(context, { name, project });
      return provision(context, objects, connect, { name, settings, email, project });
    },
  };
  const rotate = (context: RequestContext, fields: Fields<typeof NAME_FIELD>, part: "account" | "key") => {
    const name = nameOf(fields);
    const row = ROLESETS.require(context.storage, name);
    if (part === "key") requireSecretType(row, "access_token");
    const { project } = row.account;
    const email = part === "key" ? row.account.email : newEmail(context, { name, project });
    return provision(context, objects, connect, { name, settings: row, email, project, renewsKey: true });
  };
  return [
    ROLESETS.listPath("roleset"),
    ROLESETS.listPath("rolesets", { sameAs: "roleset" }),
    definePath({
      pattern: "roleset/:name",
      object: { noun: "roleset", list: "roleset" },
      trash: objects.trashRule("Unless the roleset is paused, its account is deleted at Google."),
      fields: FIELDS,
      existence: ROLESETS.existence(nameOf),
      operations: {
        create: write,
        update: write,
        read: ROLESETS.readOperation("Show the roleset.", nameOf, (row) => ({
          ...(row.paused && { paused: true }),
          secret_type: row.secret_type,
          bindings: row.bindings,
          project: row.account.project,
          service_account_email: row.account.email,
          ...(row.secret_type === "access_token" && { token_scopes: row.token_scopes }),
        })),
        delete: {
          summary: "Delete the roleset with its account and bindings, which ends its keys and tokens.",
          longestMs: OUTSIDE_LIMIT_MS,
          handler: (context, _request, fields) => objects.delete(context, nameOf(fields)),
        },
      },
      synopsis: "Manages service accounts that the engine creates.",
      description: "Clients get tokens or keys of the roleset's account. Omitted settings are kept.",
    }),
    definePath({
      pattern: "roleset/:name/rotate",
      effect: { class: "root-rotation", also: "roleset/:name" },
      fields: NAME_FIELD,
      operations: {
        update: {
          summary: "Replace the roleset's account, which ends its keys and tokens.",
          longestMs: OUTSIDE_LIMIT_MS,
          handler: (context, _request, fields) => rotate(context, fields, "account"),
        },
      },
      synopsis: "Replaces the account of a roleset.",
      description: "The old account is deleted when the new one has its bindings.",
    }),
    definePath({
      pattern: "roleset/:name/rotate-key",
      effect: { class: "root-rotation", also: "roleset/:name" },
      fields: NAME_FIELD,
      operations: {
        update: {
          summary: "Replace the key with which the roleset requests access tokens.",
          longestMs: OUTSIDE_LIMIT_MS,
          handler: (context, _request, fields) => rotate(context, fields, "key"),
        },
      },
      synopsis: "Replaces the key of a roleset.",
      description: "Tokens that were issued stay valid until they expire.",
    }),
  ];
}

/** The ID of an account has at most 30 characters. */
function newEmail({ entropy }: RequestContext, { name, project }: Record<"name" | "project", string>): string {
  const label = name
    .slice(0, 14)
    .replace(/[^a-z\d]/gi, "-")
    .toLowerCase();
  return `vault${label}-${toHex(entropy.bytes(5))}@${project}.iam.gserviceaccount.com`;
}
