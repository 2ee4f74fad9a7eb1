/** `login` and `login/NAME`: exchanges a password that the RADIUS server accepts for a token. A renewal repeats the login. */
import {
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
import { isStale } from "../common/config-row.ts";
import { canonicalUsername } from "../common/external-names.ts";
import {
  type Credentials,
  concludeLogin,
  concludeRenewal,
  credentialsOf,
  delayRefusal,
  lockoutOf,
} from "../common/external-password.ts";
import { readMappings } from "../common/mappings.ts";
import { PASSWORD_FIELD } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { requestAccess } from "./request-access.ts";
import { CONFIG, type RadiusConfig, USERS } from "./rows.ts";

interface Prepared {
  readonly config: RadiusConfig;
  readonly credentials: Credentials;
  /** Undefined if the server has refused the user. */
  readonly user: { readonly groups: readonly string[] } | undefined;
}

export const loginPaths: readonly PathDefinition[] = ["login", "login/*username"].map((pattern) =>
  definePath({
    pattern,
    ...(pattern !== "login" && { names: { username: canonicalUsername }, keepsSpelling: true }),
    fields: { username: { type: "string", description: "The user's name." }, password: PASSWORD_FIELD },
    access: "login",
    operations: {
      update: {
        summary: "Log in.",
        prepare: (context, _request, fields) => {
          const credentials = credentialsOf(fields.get("username"), fields.get("password"));
          lockoutOf(context, credentials.username).check();
          return delayRefusal(() => verify(context, credentials));
        },
        handler: logIn,
      },
    },
    synopsis: "Log in with a password of the RADIUS server.",
    description: "Too many failed logins in a row lock the user out for a while.",
  }),
);

export function prepareRenewal(context: PrepareContext, login: HeldLogin): Promise<Prepared> {
  return verify(context, login.internal as Credentials);
}

export function renewLogin(context: RequestContext, login: HeldLogin): TokenGrant | NeedResponse {
  return isStale(CONFIG, context) ? NEEDS_PREPARE : concludeRenewal(login, grantFor(context));
}

async function verify(context: PrepareContext, credentials: Credentials): Promise<Prepared> {
  const config = CONFIG.require(context.storage);
  const { accepted, filterIds } = await requestAccess(context, config.settings, credentials);
  return { config, credentials, user: accepted ? { groups: filterIds } : undefined };
}

function logIn(context: RequestContext, { remoteAddress }: LogicalRequest): LogicalResponse {
  if (isStale(CONFIG, context)) return NEEDS_PREPARE;
  const grant = grantFor(context, remoteAddress);
  return concludeLogin(context, lockoutOf(context, (context.prepared as Prepared).credentials.username), {
    granted: grant && { kind: "auth", grant },
    refusal: "access denied by the authentication server",
  });
}

function grantFor({ storage, prepared }: RequestContext, remoteAddress?: string): TokenGrant | undefined {
  const { config, credentials, user } = prepared as Prepared;
  if (user === undefined) return undefined;
  const username = credentials.username.toLowerCase();
  const policies = readMappings(storage, USERS, [username])[0]?.policies ?? config.unregisteredPolicies;
  return grantOf(loginSettings(config.token, policies, remoteAddress), {
    displayName: username,
    aliasName: username,
    groupAliases: user.groups.map((name) => name.toLowerCase()).filter((name) => name !== ""),
    metadata: new Map(Object.entries({ username, policies: policies.join(",") })),
    internal: credentials,
  });
}
