/** `login/NAME`: exchanges a directory password for a token. A renewal repeats the login. */
import {
  type AuthResponse,
  boundedWait,
  definePath,
  type HeldLogin,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  type NeedResponse,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type TokenGrant,
} from "@strongroom/logical";
import { canonicalUsername, groupAliasesOf, normalUsername } from "../common/external-names.ts";
import {
  type Credentials,
  concludeLogin,
  concludeRenewal,
  delayRefusal,
  passwordText,
} from "../common/external-password.ts";
import { Lockout } from "../common/lockout.ts";
import { readMappings } from "../common/mappings.ts";
import { PASSWORD_FIELD } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { CONFIG, GROUPS, USERS } from "./rows.ts";
import type { LdapConfig } from "./settings.ts";
import { type Verdict, verifyPassword } from "./verify-password.ts";

interface Prepared extends Verdict {
  readonly config: LdapConfig;
  readonly credentials: Credentials;
}

export const pathLogin: PathDefinition = definePath({
  pattern: "login/*username",
  names: { username: canonicalUsername },
  keepsSpelling: true,
  fields: { username: { type: "string", description: "The user's name in the directory." }, password: PASSWORD_FIELD },
  access: "login",
  operations: {
    update: {
      summary: "Log in.",
      prepare: (context, _request, fields) =>
        prepareLogin(context, {
          username: normalUsername(fields.get("username")),
          password: passwordText(fields.get("password")),
        }),
      handler: logIn,
    },
  },
  synopsis: "Log in with a directory password.",
  description: "Too many failed logins in a row lock the user out for a while.",
});

export async function prepareRenewal({ storage, signal, mount }: PrepareContext, login: HeldLogin): Promise<Prepared> {
  const config = CONFIG.require(storage);
  const credentials = login.internal as Credentials;
  const verdict = await verifyPassword(config.settings, credentials, { wait: { ...boundedWait(signal), mount } });
  return { ...verdict, config, credentials };
}

export function renewLogin(context: RequestContext, login: HeldLogin): TokenGrant | NeedResponse {
  return isStale(context) ? NEEDS_PREPARE : concludeRenewal(login, responseOf(context)?.grant);
}

async function prepareLogin(context: PrepareContext, { username, password }: Credentials): Promise<Prepared> {
  const config = CONFIG.require(context.storage);
  const credentials = { username: config.settings.case_sensitive_names ? username : username.toLowerCase(), password };
  const verdict = await delayRefusal(() =>
    verifyPassword(config.settings, credentials, {
      wait: { ...boundedWait(context.signal), mount: context.mount },
      beforeBind: ({ name, exists }) => new Lockout(context, name, exists).check(),
    }),
  );
  return { ...verdict, config, credentials };
}

function logIn(context: RequestContext, { remoteAddress }: LogicalRequest): LogicalResponse {
  if (isStale(context)) return NEEDS_PREPARE;
  const { name, exists } = (context.prepared as Prepared).account;
  return concludeLogin(context, new Lockout(context, name, exists), {
    granted: responseOf(context, remoteAddress),
    refusal: "ldap operation failed: failed to bind as user",
  });
}

function isStale({ storage, prepared }: RequestContext): boolean {
  return CONFIG.differsFrom(storage, (prepared as Prepared).config);
}

/** Undefined if the directory has refused the user. */
function responseOf({ storage, prepared }: RequestContext, remoteAddress?: string): AuthResponse | undefined {
  const { config, credentials, user } = prepared as Prepared;
  if (user === undefined) return undefined;
  const { username } = credentials;
  const own = readMappings(storage, USERS, [username]);
  const groups = [...user.groups, ...own.flatMap((mapping) => mapping.groups)];
  const policies = [...own, ...readMappings(storage, GROUPS, groups)].flatMap((mapping) => mapping.policies);
  const grant = grantOf(loginSettings(config.token, policies, remoteAddress), {
    displayName: username,
    aliasName: user.aliasName,
    aliasMetadata: new Map([["name", username]]),
    groupAliases: groupAliasesOf(groups),
    metadata: new Map([["username", username]]),
    internal: credentials,
  });
  const { groupdn } = config.settings;
  if (user.groups.length > 0 || groupdn === "") return { kind: "auth", grant };
  return { kind: "auth", grant, warnings: [`no LDAP groups found in groupDN '${groupdn}'`] };
}
