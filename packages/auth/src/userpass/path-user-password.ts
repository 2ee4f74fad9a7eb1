/**
 * `users/:username/password` and `users/:username/policies`: single settings of a user, so that policies can grant each
 * one separately.
 */
import {
  definePath,
  type FieldSchemas,
  LogicalError,
  type LogicalStorage,
  type PathDefinition,
  refused,
} from "@strongroom/logical";
import { IMPORTED_FROM } from "@strongroom/logical/bridge";
import { nameOf } from "../common/names.ts";
import { givenHash, PASSWORD_FIELD, PASSWORD_HASH_FIELD } from "../common/password-field.ts";
import { changedPolicies, TOKEN_FIELDS } from "../common/token-settings.ts";
import { USERS, type UserRow } from "./user-row.ts";

const USERNAME = { type: "string", description: "The user's name." } as const;

const PASSWORD_FIELDS = {
  username: USERNAME,
  password: PASSWORD_FIELD,
  password_hash: PASSWORD_HASH_FIELD,
  imported_from: {
    ...IMPORTED_FROM,
    description:
      "The source of the user, set by `strongroom import -complete`. A password that was set here then stays.",
  },
} as const satisfies FieldSchemas;

export const pathUserPassword: PathDefinition = definePath({
  pattern: "users/:username/password",
  effect: { class: "access", partOf: "users/:username" },
  form: { common: ["password"] },
  caseless: true,
  fields: PASSWORD_FIELDS,
  operations: {
    update: {
      summary: "Set the password.",
      prepare: async ({ kdf }, _request, fields) => {
        const hash = await givenHash(kdf, fields.get("password"), fields.get("password_hash"));
        if (hash === undefined) throw new LogicalError("invalid_request", "missing password");
        return hash;
      },
      handler: (context, _request, fields) => {
        const from = fields.get("imported_from");
        change(context.storage, fields.get("username"), ({ token, imported, hashFrom }) => {
          if (from && from !== (hashFrom ?? imported?.from)) throw refused("the password was set here, and is kept");
          return { passwordHash: String(context.prepared), token, ...(from && { hashFrom: from }) };
        });
        return { kind: "empty" };
      },
    },
  },
  synopsis: "A user's password.",
  description: "Existing tokens stay valid.",
});

const POLICY_FIELDS = {
  username: USERNAME,
  token_policies: { ...TOKEN_FIELDS.token_policies, description: "Policies of the user's tokens." },
  policies: TOKEN_FIELDS.policies,
} as const satisfies FieldSchemas;

export const pathUserPolicies: PathDefinition = definePath({
  pattern: "users/:username/policies",
  effect: { class: "access", partOf: "users/:username" },
  form: { common: ["token_policies"] },
  caseless: true,
  fields: POLICY_FIELDS,
  operations: {
    update: {
      summary: "Set the policies.",
      handler: (context, _request, fields) => {
        change(context.storage, fields.get("username"), (user) => {
          const token = changedPolicies(user.token, fields);
          if (token === undefined) throw new LogicalError("invalid_request", "missing token_policies");
          return { ...user, token };
        });
        return { kind: "empty" };
      },
    },
  },
  synopsis: "A user's policies.",
  description: "They apply to new tokens. Existing tokens keep their policies and cannot be renewed.",
});

function change(storage: LogicalStorage, given: string | undefined, to: (user: UserRow) => UserRow): void {
  const name = nameOf(given, "username");
  const user = USERS.read(storage, name);
  if (user === undefined) throw refused("username does not exist");
  USERS.write(storage, name, to(user));
}
