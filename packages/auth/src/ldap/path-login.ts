/** `login/NAME`: exchanges a directory password for a token. A renewal repeats the login. */
import { DirectoryError, RESULT } from "@strongroom/ldap";
import {
  type AuthResponse,
  boundedWait,
  LogicalError,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RowReader,
} from "@strongroom/logical";
import { Lockout } from "@strongroom/logical/lockout";
import { canonicalUsername, groupAliasesOf } from "../common/external-names.ts";
import {
  type Credentials,
  credentialsOf,
  delayRefusal,
  type PasswordLogin,
  passwordLogin,
} from "../common/external-password.ts";
import { loginPath } from "../common/login-path.ts";
import { readMappings } from "../common/mappings.ts";
import { PASSWORD_FIELD } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { CONFIG, GROUPS, USERS } from "./rows.ts";
import type { LdapConfig } from "./settings.ts";
import { type Verdict, verifyPassword } from "./verify-password.ts";

/** The directory has rejected the search account, whose password may have been rotated since `config` was read. */
interface Rejected {
  readonly rejection: string;
}

type Prepared = (Verdict | Rejected) & { readonly config: LdapConfig; readonly credentials: Credentials };

export const login: PasswordLogin = passwordLogin({
  config: CONFIG,
  reverify,
  responseOf,
  refusalOf: () => "ldap operation failed: failed to bind as user",
  lockoutOf(context, prepared) {
    const { name, exists } = verified(prepared).account;
    return new Lockout(context, name, exists);
  },
});

export const pathLogin: PathDefinition = loginPath({
  pattern: "login/*username",
  names: { username: canonicalUsername },
  keepsSpelling: true,
  fields: { username: { type: "string", description: "The user's name in the directory." }, password: PASSWORD_FIELD },
  longestMs: OUTSIDE_LIMIT_MS,
  prepare: (context, _request, fields) =>
    prepareLogin(context, credentialsOf(fields.get("username"), fields.get("password"))),
  handler: login.handler,
  synopsis: "Log in with a directory password.",
  description: "Too many failed logins in a row lock the user out for a while.",
});

function reverify({ storage, signal, mount }: PrepareContext, credentials: Credentials): Promise<Prepared> {
  const config = CONFIG.require(storage);
  const verdict = verifyPassword(config, credentials, { wait: { ...boundedWait(signal), mount } });
  return preparedBy(verdict, config, credentials);
}

function prepareLogin(context: PrepareContext, { username, password }: Credentials): Promise<Prepared> {
  const config = CONFIG.require(context.storage);
  const credentials = { username: config.settings.case_sensitive_names ? username : username.toLowerCase(), password };
  const verdict = delayRefusal(() =>
    verifyPassword(config, credentials, {
      wait: { ...boundedWait(context.signal), mount: context.mount },
      beforeBind: ({ name, exists }) => new Lockout(context, name, exists).check(),
    }),
  );
  return preparedBy(verdict, config, credentials);
}

async function preparedBy(verdict: Promise<Verdict>, config: LdapConfig, credentials: Credentials): Promise<Prepared> {
  try {
    return { ...(await verdict), config, credentials };
  } catch (error) {
    if (error instanceof DirectoryError && error.result === RESULT.invalidCredentials)
      return { config, credentials, rejection: error.message };
    throw error;
  }
}

/** Throws `LogicalError` if the directory has rejected the search account. A stale preparation is repeated before. */
function verified(result: Prepared): Prepared & Verdict {
  if ("rejection" in result) throw new LogicalError("external_error", result.rejection, { fromState: true });
  return result;
}

function responseOf(storage: RowReader, prepared: Prepared, remoteAddress?: string): AuthResponse | undefined {
  const { config, credentials, user } = verified(prepared);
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
