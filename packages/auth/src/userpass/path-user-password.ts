/**
 * `users/:username/password` and `users/:username/policies`: single settings of a user, so that policies can grant each
 * one separately.
 */
import {
  definePath,
  type FieldSchemas,
  LogicalError,
  type LogicalStorage,
  NEEDS_PREPARE,
  type PathDefinition,
  refused,
} from "@strongroom/logical";
import { IMPORTED_FROM } from "@strongroom/logical/bridge";
import { nameOf } from "../common/names.ts";
import { PASSWORD_FIELD, PASSWORD_HASH_FIELD } from "../common/password-field.ts";
import { changedPolicies, TOKEN_FIELDS } from "../common/token-settings.ts";
import { endOtherLogins, isOutdated, type NewPassword, preparePassword } from "./new-password.ts";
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
  replace: {
    type: "bool",
    description: "With imported_from, in the rehearsal of a move: also replace a password that was set here.",
    default: false,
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
      prepare: async (context, _request, fields) => {
        const name = nameOf(fields.get("username"), "username");
        const given = { name, password: fields.get("password"), hash: fields.get("password_hash") };
        const password = await preparePassword(context, given);
        if (password === undefined) throw new LogicalError("invalid_request", "missing password");
        return password;
      },
      handler: (context, _request, fields) => {
        const from = fields.get("imported_from");
        const name = nameOf(fields.get("username"), "username");
        const password = context.prepared as NewPassword;
        if (isOutdated(password, USERS.read(context.storage, name))) return NEEDS_PREPARE;
        change(context.storage, name, ({ token, imported, hashFrom }) => {
          const mayReplace =
            from === (hashFrom ?? imported?.from) || (fields.get("replace") && context.isRehearsal?.());
          if (from && !mayReplace) throw refused("the password was set here, and is kept");
          return { passwordHash: password.hash, token, ...(from && { hashFrom: from }) };
        });
        // An import brings the password that the user already has.
        if (!password.isSame && !from) endOtherLogins(context, name);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "A user's password.",
  description: "Another password than the stored one ends the user's other logins.",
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
