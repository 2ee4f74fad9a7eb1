/** `users/:username`: creates, shows and deletes users. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  NEEDS_PREPARE,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
} from "@strongroom/logical";
import { IMPORTED_FROM, importedFrom } from "@strongroom/logical/bridge";
import { LOCKOUT_FOLDER, unlock } from "@strongroom/logical/lockout";
import { nameOf } from "../common/names.ts";
import { PASSWORD_FIELD, PASSWORD_HASH_FIELD } from "../common/password-field.ts";
import { changedSettings, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
import { endOtherLogins, isOutdated, type NewPassword, preparePassword } from "./new-password.ts";
import { USERS } from "./user-row.ts";

const FIELDS = {
  username: { type: "string", description: "The user's name; case-insensitive." },
  password: PASSWORD_FIELD,
  password_hash: PASSWORD_HASH_FIELD,
  imported_from: IMPORTED_FROM,
  ...TOKEN_FIELDS,
} as const satisfies FieldSchemas;

export const pathUsers: PathDefinition = definePath({
  pattern: "users/:username",
  object: { noun: "user", list: "users", grantsLogins: true },
  trash: { ignores: [LOCKOUT_FOLDER] },
  form: { common: ["password", "token_policies", "token_ttl", "token_max_ttl"] },
  caseless: true,
  fields: FIELDS,
  operations: {
    read: USERS.readOperation("Show a user; the password is never shown.", userName, (user) =>
      settingsBody(user.token),
    ),
    create: {
      summary: "Create a user.",
      prepare: (context, _request, fields) => prepare(context, fields),
      handler: (context, _request, fields) => write(context, fields, true),
    },
    update: {
      summary: "Change a user; omitted settings are kept. Another password ends the user's other logins.",
      prepare: (context, _request, fields) => prepare(context, fields),
      handler: (context, _request, fields) => write(context, fields, false),
    },
    delete: {
      summary: "Delete a user. Its tokens are refused at once, and their leases run out.",
      handler: (context, _request, fields) => {
        const name = userName(fields);
        USERS.delete(context.storage, name);
        unlock(context.storage, name);
        return { kind: "empty" };
      },
    },
  },
  existence: USERS.existence(userName),
  synopsis: "Manage a user.",
  description: "A user logs in with name and password and gets a token with these settings.",
});

export const pathUsersList: PathDefinition = USERS.listPath("users", { paged: true });

function userName(fields: Fields<typeof FIELDS>): string {
  return nameOf(fields.get("username"), "username");
}

function prepare(context: PrepareContext, fields: Fields<typeof FIELDS>): Promise<NewPassword | undefined> {
  const given = { password: fields.get("password"), hash: fields.get("password_hash") };
  return preparePassword(context, { name: userName(fields), ...given });
}

function write(context: RequestContext, fields: Fields<typeof FIELDS>, creating: boolean): LogicalResponse {
  const name = userName(fields);
  const password = context.prepared as NewPassword | undefined;
  const hash = password?.hash;
  const before = USERS.read(context.storage, name);
  if (creating && hash === undefined) throw invalid("missing password");
  if (password !== undefined && isOutdated(password, before)) return NEEDS_PREPARE;
  USERS.write(context.storage, name, {
    // A password that is set here ends the questions to the old server.
    ...(hash === undefined ? { passwordHash: "", ...before } : { passwordHash: hash }),
    ...(before === undefined && importedFrom(fields.get("imported_from"))),
    token: changedSettings(before?.token, fields),
  });
  if (before !== undefined && password?.isSame === false) endOtherLogins(context, name);
  return { kind: "empty" };
}
