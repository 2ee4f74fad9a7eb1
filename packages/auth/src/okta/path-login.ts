/** `login/NAME` and `verify/NONCE`. A renewal checks the password and the groups again, but no second factor. */
import {
  type AuthResponse,
  definePath,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RowReader,
} from "@strongroom/logical";
import { canonicalUsername, groupAliasesOf } from "../common/external-names.ts";
import {
  type Credentials,
  credentialsOf,
  lockoutOf,
  type PasswordLogin,
  passwordLogin,
} from "../common/external-password.ts";
import { loginPath } from "../common/login-path.ts";
import { readMappings } from "../common/mappings.ts";
import { PASSWORD_FIELD } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { type Okta, PUSH_LIMIT_MS, type SecondFactor, type Verdict } from "./okta.ts";
import { CONFIG, GROUPS, type OktaConfig, USERS } from "./rows.ts";

interface Prepared extends Verdict {
  readonly config: OktaConfig;
  readonly credentials: Credentials;
}

const NONCE_FIELD = {
  type: "string",
  description: "A random text under which verify/ shows a push's number.",
} as const;

export function oktaLogin(okta: Okta): PasswordLogin {
  return passwordLogin({
    config: CONFIG,
    reverify: (context, credentials) => verify(okta, context, credentials, undefined),
    responseOf,
    refusalOf: ({ refusal }) => refusal,
  });
}

export function pathLogin(okta: Okta, { handler }: PasswordLogin): PathDefinition {
  return loginPath({
    pattern: "login/*username",
    names: { username: canonicalUsername },
    keepsSpelling: true,
    fields: {
      username: { type: "string", description: "The user's name." },
      password: PASSWORD_FIELD,
      totp: { type: "string", secret: true, description: "A one-time code. Without it, the second factor is a push." },
      provider: { type: "string", description: "The provider of the second factor (OKTA or GOOGLE), or its ID." },
      nonce: NONCE_FIELD,
    },
    longestMs: PUSH_LIMIT_MS + OUTSIDE_LIMIT_MS,
    prepare: (context, _request, fields) => {
      const credentials = credentialsOf(fields.get("username"), fields.get("password"));
      lockoutOf(context, credentials.username).check();
      const text = (name: keyof SecondFactor): string => fields.get(name) ?? "";
      const factor = { totp: text("totp"), provider: text("provider"), nonce: text("nonce") };
      return verify(okta, context, credentials, factor);
    },
    handler,
    synopsis: "Log in with a password of Okta.",
    description: "The request waits up to a minute for the user to confirm a push.",
  });
}

export function pathVerify(okta: Okta): PathDefinition {
  return definePath({
    pattern: "verify/:nonce",
    access: "login",
    fields: { nonce: NONCE_FIELD },
    operations: {
      read: {
        summary: "Show the number that the user must choose in a push.",
        handler: (_context, _request, fields) => {
          const number = okta.challenges.get(fields.get("nonce") ?? "");
          return number === undefined ? { kind: "not-found" } : { kind: "data", data: { correct_answer: number } };
        },
      },
    },
    synopsis: "Shows the number of a push.",
    description: "Only the process that serves the login knows the number.",
  });
}

async function verify(
  okta: Okta,
  { storage, signal }: PrepareContext,
  credentials: Credentials,
  factor: SecondFactor | undefined,
): Promise<Prepared> {
  const config = CONFIG.require(storage);
  return { config, credentials, ...(await okta.verify({ config, signal }, credentials, factor)) };
}

function responseOf(storage: RowReader, prepared: Prepared, remoteAddress?: string): AuthResponse | undefined {
  const { config, credentials, user } = prepared;
  if (user === undefined) return undefined;
  // Okta also accepts the part before the `@`. The user has one alias, and a mapping may have either name.
  const [login, typed] = [user.login.toLowerCase(), credentials.username.toLowerCase()];
  const username = [login, typed].find((name) => readMappings(storage, USERS, [name]).length > 0) ?? login;
  const own = readMappings(storage, USERS, [username]);
  const groups = [...user.groups, ...own.flatMap((mapping) => mapping.groups)];
  const policies = [...own, ...readMappings(storage, GROUPS, groups)].flatMap((mapping) => mapping.policies);
  const grant = grantOf(loginSettings(config.token, policies, remoteAddress), {
    displayName: username,
    aliasName: login,
    groupAliases: groupAliasesOf(groups),
    metadata: new Map(Object.entries({ username, policies: policies.join(",") })),
    internal: credentials,
  });
  return { kind: "auth", grant };
}
