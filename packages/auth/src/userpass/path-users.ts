/** `users/:username`: creates, shows and deletes users. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
} from "@strongroom/logical";
import { IMPORTED_FROM, importedFrom } from "@strongroom/logical/bridge";
import { unlock } from "../common/lockout.ts";
import { nameOf } from "../common/names.ts";
import { givenHash, PASSWORD_FIELD, PASSWORD_HASH_FIELD } from "../common/password-field.ts";
import { changedSettings, settingsBody, TOKEN_FIELDS } from "../common/token-settings.ts";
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
  form: { common: ["password", "token_policies", "token_ttl", "token_max_ttl"] },
  caseless: true,
  fields: FIELDS,
  operations: {
    read: USERS.readOperation("Show a user; the password is never shown.", userName, (user) =>
      settingsBody(user.token),
    ),
    create: {
      summary: "Create a user.",
      prepare: ({ kdf }, _request, fields) => givenHash(kdf, fields.get("password"), fields.get("password_hash")),
      handler: (context, _request, fields) => write(context, fields, true),
    },
    update: {
      summary: "Change a user; omitted settings are kept.",
      prepare: ({ kdf }, _request, fields) => givenHash(kdf, fields.get("password"), fields.get("password_hash")),
      handler: (context, _request, fields) => write(context, fields, false),
    },
    delete: {
      summary: "Delete a user. Its tokens stay valid until they expire, and cannot be renewed.",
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

function write(context: RequestContext, fields: Fields<typeof FIELDS>, creating: boolean): LogicalResponse {
  const name = userName(fields);
  const hash = context.prepared as string | undefined;
  const before = USERS.read(context.storage, name);
  if (creating && hash === undefined) throw invalid("missing password");
  USERS.write(context.storage, name, {
    // A password that is set here ends the questions to the old server.
    ...(hash === undefined ? { passwordHash: "", ...before } : { passwordHash: hash }),
    ...(before === undefined && importedFrom(fields.get("imported_from"))),
    token: changedSettings(before?.token, fields),
  });
  return { kind: "empty" };
}
