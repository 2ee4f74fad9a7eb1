/** `login` and `login/NAME`: exchanges a password that the RADIUS server accepts for a token. A renewal repeats the login. */
import type { AuthResponse, PathDefinition, PrepareContext, RowReader } from "@strongroom/logical";
import { canonicalUsername } from "../common/external-names.ts";
import {
  type Credentials,
  credentialsOf,
  delayRefusal,
  lockoutOf,
  type PasswordLogin,
  passwordLogin,
} from "../common/external-password.ts";
import { loginPath } from "../common/login-path.ts";
import { readMappings } from "../common/mappings.ts";
import { PASSWORD_FIELD } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { RADIUS_LIMIT_MS, requestAccess } from "./request-access.ts";
import { CONFIG, type RadiusConfig, USERS } from "./rows.ts";

interface Prepared {
  readonly config: RadiusConfig;
  readonly credentials: Credentials;
  /** Undefined if the server has refused the user. */
  readonly user: { readonly groups: readonly string[] } | undefined;
}

export const login: PasswordLogin = passwordLogin({
  config: CONFIG,
  reverify: verify,
  responseOf,
  refusalOf: () => "access denied by the authentication server",
});

export const loginPaths: readonly PathDefinition[] = ["login", "login/*username"].map((pattern) =>
  loginPath({
    pattern,
    ...(pattern !== "login" && { names: { username: canonicalUsername }, keepsSpelling: true }),
    fields: { username: { type: "string", description: "The user's name." }, password: PASSWORD_FIELD },
    longestMs: RADIUS_LIMIT_MS,
    prepare: (context, _request, fields) => {
      const credentials = credentialsOf(fields.get("username"), fields.get("password"));
      lockoutOf(context, credentials.username).check();
      return delayRefusal(() => verify(context, credentials));
    },
    handler: login.handler,
    synopsis: "Log in with a password of the RADIUS server.",
    description: "Too many failed logins in a row lock the user out for a while.",
  }),
);

async function verify(context: PrepareContext, credentials: Credentials): Promise<Prepared> {
  const config = CONFIG.require(context.storage);
  const { accepted, filterIds } = await requestAccess(context, config.settings, credentials);
  return { config, credentials, user: accepted ? { groups: filterIds } : undefined };
}

function responseOf(storage: RowReader, prepared: Prepared, remoteAddress?: string): AuthResponse | undefined {
  const { config, credentials, user } = prepared;
  if (user === undefined) return undefined;
  const username = credentials.username.toLowerCase();
  const policies = readMappings(storage, USERS, [username])[0]?.policies ?? config.unregisteredPolicies;
  const grant = grantOf(loginSettings(config.token, policies, remoteAddress), {
    displayName: username,
    aliasName: username,
    groupAliases: user.groups.map((name) => name.toLowerCase()).filter((name) => name !== ""),
    metadata: new Map(Object.entries({ username, policies: policies.join(",") })),
    internal: credentials,
  });
  return { kind: "auth", grant };
}
