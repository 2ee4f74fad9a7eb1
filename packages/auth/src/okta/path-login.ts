/** `login/NAME` and `verify/NONCE`. A renewal checks the password and the groups again, but no second factor. */
import {
  type Backend,
  definePath,
  NEEDS_PREPARE,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type TokenGrant,
} from "@strongroom/logical";
import { isStale } from "../common/config-row.ts";
import { canonicalUsername, groupAliasesOf } from "../common/external-names.ts";
import {
  type Credentials,
  concludeLogin,
  concludeRenewal,
  credentialsOf,
  lockoutOf,
  movedPasswordLogin,
} from "../common/external-password.ts";
import { readMappings } from "../common/mappings.ts";
import { PASSWORD_FIELD } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import type { Okta, SecondFactor, Verdict } from "./okta.ts";
import { CONFIG, GROUPS, type OktaConfig, USERS } from "./rows.ts";

interface Prepared extends Verdict {
  readonly config: OktaConfig;
  readonly credentials: Credentials;
}

const NONCE_FIELD = {
  type: "string",
  description: "A random text under which verify/ shows a push's number.",
} as const;

export function pathLogin(okta: Okta): PathDefinition {
  return definePath({
    pattern: "login/*username",
    names: { username: canonicalUsername },
    keepsSpelling: true,
    access: "login",
    fields: {
      username: { type: "string", description: "The user's name." },
      password: PASSWORD_FIELD,
      totp: { type: "string", secret: true, description: "A one-time code. Without it, the second factor is a push." },
      provider: { type: "string", description: "The provider of the second factor (OKTA or GOOGLE), or its ID." },
      nonce: NONCE_FIELD,
    },
    operations: {
      update: {
        summary: "Log in.",
        prepare: (context, _request, fields) => {
          const credentials = credentialsOf(fields.get("username"), fields.get("password"));
          lockoutOf(context, credentials.username).check();
          const text = (name: keyof SecondFactor): string => fields.get(name) ?? "";
          const factor = { totp: text("totp"), provider: text("provider"), nonce: text("nonce") };
          return verify(okta, context, credentials, factor);
        },
        handler: (context, { remoteAddress }) => {
          if (isStale(CONFIG, context)) return NEEDS_PREPARE;
          const { credentials, refusal } = context.prepared as Prepared;
          const grant = grantFor(context, remoteAddress);
          const granted = grant && ({ kind: "auth", grant } as const);
          return concludeLogin(context, lockoutOf(context, credentials.username), { granted, refusal });
        },
      },
    },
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

export function renewalHooks(okta: Okta): Pick<Backend, "movedLogin" | "prepareRenewal" | "renewLogin"> {
  return {
    movedLogin: movedPasswordLogin,
    prepareRenewal: (context, { internal }) => verify(okta, context, internal as Credentials, undefined),
    renewLogin: (context, login) =>
      isStale(CONFIG, context) ? NEEDS_PREPARE : concludeRenewal(login, grantFor(context)),
  };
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

function grantFor({ storage, prepared }: RequestContext, remoteAddress?: string): TokenGrant | undefined {
  const { config, credentials, user } = prepared as Prepared;
  if (user === undefined) return undefined;
  // Okta also accepts the part before the `@`. The user has one alias, and a mapping may have either name.
  const [login, typed] = [user.login.toLowerCase(), credentials.username.toLowerCase()];
  const username = [login, typed].find((name) => readMappings(storage, USERS, [name]).length > 0) ?? login;
  const own = readMappings(storage, USERS, [username]);
  const groups = [...user.groups, ...own.flatMap((mapping) => mapping.groups)];
  const policies = [...own, ...readMappings(storage, GROUPS, groups)].flatMap((mapping) => mapping.policies);
  return grantOf(loginSettings(config.token, policies, remoteAddress), {
    displayName: username,
    aliasName: login,
    groupAliases: groupAliasesOf(groups),
    metadata: new Map(Object.entries({ username, policies: policies.join(",") })),
    internal: credentials,
  });
}
