/** `impersonated-account/:name`: access tokens of an existing account, without a key. There is nothing to undo. */
import { boundedWork, type GoogleAccount } from "@strongroom/cloud/engines";
import {
  definePath,
  NEEDS_PREPARE,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
} from "@strongroom/logical";
import { nodeTimers } from "@strongroom/runtime/node";
import { nameOf } from "../common/name-field.ts";
import {
  ACCOUNT_FIELDS,
  checkedScopes,
  EMAIL_FIELD,
  emailOf,
  existingAccount,
  IMPERSONATIONS,
  NAME_FIELD,
} from "./account-rows.ts";
import { type Connect, configOf, refuseOwnAccount } from "./config-row.ts";
import { tokenPath } from "./path-tokens.ts";

const FIELDS = {
  ...NAME_FIELD,
  ...EMAIL_FIELD,
  token_scopes: ACCOUNT_FIELDS.token_scopes,
  ttl: { type: "duration", description: "The lifetime of a token, at most 12h (default: ttl of config, at most 1h)." },
} as const;

/** Google allows more only to the accounts that a policy of the organization names. */
const USUAL_SECONDS = 3600;
const MAX_SECONDS = 12 * 3600;

export function impersonationPaths(connect: Connect): readonly PathDefinition[] {
  const write: OperationDefinition<typeof FIELDS> = {
    summary: "Create or change the impersonated account.",
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: async (context, _request, fields) => {
      const before = IMPERSONATIONS.read(context.storage, nameOf(fields));
      const email = emailOf(before, fields);
      refuseOwnAccount(context.storage, email);
      const { accounts } = connect(configOf(context.storage), boundedWork({ ...context, timers: nodeTimers }));
      return before?.account ?? existingAccount(accounts, email);
    },
    handler: ({ storage, prepared }, _request, fields) => {
      const [name, account] = [nameOf(fields), prepared as GoogleAccount];
      const before = IMPERSONATIONS.read(storage, name);
      if (account.email !== emailOf(before, fields)) return NEEDS_PREPARE;
      const token_scopes = checkedScopes(fields.get("token_scopes") ?? before?.token_scopes ?? []);
      const ttl = fields.get("ttl") ?? before?.ttl ?? 0;
      IMPERSONATIONS.write(storage, name, { account, token_scopes, ttl });
      return { kind: "empty", warnings: ttl > MAX_SECONDS ? ["ttl is over 12h, the longest life of a token"] : [] };
    },
  };
  return [
    IMPERSONATIONS.listPath("impersonated-account"),
    IMPERSONATIONS.listPath("impersonated-accounts", { sameAs: "impersonated-account" }),
    definePath({
      pattern: "impersonated-account/:name",
      object: { noun: "impersonated account", list: "impersonated-account", computed: ["service_account_project"] },
      fields: FIELDS,
      emptyIsAbsent: "duration",
      existence: IMPERSONATIONS.existence(nameOf),
      operations: {
        create: write,
        update: write,
        read: IMPERSONATIONS.readOperation("Show the impersonated account.", nameOf, (row) => ({
          service_account_email: row.account.email,
          service_account_project: row.account.project,
          token_scopes: row.token_scopes,
          ttl: row.ttl,
        })),
        delete: IMPERSONATIONS.deleteOperation("Stop issuing tokens of the account.", nameOf),
      },
      synopsis: "Manages service accounts that the engine impersonates.",
      description: "The engine's own account must be allowed to create tokens for them. Omitted settings are kept.",
    }),
    tokenPath(
      "impersonated-account/:name/token",
      connect,
      ({ storage, mount }, name) => {
        const { account, token_scopes: scopes, ttl } = IMPERSONATIONS.require(storage, name);
        refuseOwnAccount(storage, account.email);
        const config = configOf(storage);
        const ttlSeconds = Math.min(
          ttl || Math.min(config.ttl || USUAL_SECONDS, USUAL_SECONDS),
          MAX_SECONDS,
          config.max_ttl || Infinity,
          mount.config.maxLeaseTtlSeconds || Infinity,
        );
        return async (accounts) => ({
          token: await accounts.impersonate(account.email, { scopes, ttlSeconds }),
          lifetimeSeconds: ttlSeconds,
        });
      },
      "Impersonate an account",
    ),
  ];
}
