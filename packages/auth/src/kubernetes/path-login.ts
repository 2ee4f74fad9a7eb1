/** `login`: exchanges the token of a service account for a token of the cluster. */

import { isDeepStrictEqual } from "node:util";
import { apiServerOf, selectsNamespace } from "@strongroom/cloud/engines";
import type { ApiServer } from "@strongroom/cloud/kubernetes";
import {
  type Backend,
  boundedWait,
  denied,
  invalid,
  matchesGlob,
  metadataOf,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  refused,
  type TokenGrant,
} from "@strongroom/logical";
import type { PresentMs } from "@strongroom/runtime";
import { credentialField, loginPath } from "../common/login-path.ts";
import { movedRoleLogin } from "../common/login-roles.ts";
import { nameOf } from "../common/names.ts";
import { verifiedClaims } from "../common/signed-jwt.ts";
import { grantOf, loginSettings, withSamePolicies } from "../common/token-settings.ts";
import { annotatedMetadata, checkAccountExists } from "./account-check.ts";
import { type AccountToken, parseAccountToken, type ServiceAccount } from "./account-token.ts";
import { CONFIG, type ConfigRow, signingKeysOf } from "./config-row.ts";
import { OWN_AUDIENCES, ROLES, type RoleRow } from "./role-row.ts";
import { reviewToken } from "./token-review.ts";

/** Stored with the token. */
type Login = {
  readonly roleName: string;
  readonly account: ServiceAccount;
  /** The account's token and the server that reviewed it. Absent once it has expired. A stored login may also lack it. */
  readonly reviewed?: { readonly jwt: string; readonly host: string };
  /** A complete move has brought it. Vault's renewals ask the API server nothing, so the mount may lack the right to. */
  readonly isMoved?: true;
};

/** The rows that a login is checked against. */
interface Rules {
  readonly config: ConfigRow;
  readonly role: RoleRow;
}

interface Reviewed {
  readonly login: Login;
  readonly rules: Rules;
  /** Metadata of the alias from the account's annotations. */
  readonly annotated?: ReadonlyMap<string, string>;
}

const ISSUER_OF_SECRETS = "kubernetes/serviceaccount";
const CLOCK_LEEWAY_MS = 60_000;

export const pathLogin: PathDefinition = loginPath({
  fields: {
    role: { type: "string", description: "The name of the role.", default: "" },
    jwt: credentialField("The token of the service account."),
  },
  longestMs: OUTSIDE_LIMIT_MS,
  prepare: (context, _request, fields) => {
    const missing = (["role", "jwt"] as const).find((name) => fields.get(name) === "");
    if (missing !== undefined) throw invalid(`missing ${missing}`);
    const jwt = fields.get("jwt").trim();
    return review(context, { roleName: nameOf(fields.get("role"), "role name"), jwt, isLogin: true });
  },
  handler: ({ storage, prepared }, { remoteAddress }) => {
    const { login, rules, annotated } = prepared as Reviewed;
    if (!isDeepStrictEqual(rules, readRules(storage, login.roleName))) return NEEDS_PREPARE;
    const token = loginSettings(rules.role.token, [], remoteAddress);
    return { kind: "auth", grant: grantFor({ ...rules.role, token }, login, annotated) };
  },
  synopsis: "Log in with the token of a service account.",
  description: "The API server reviews the token at each login. A renewal asks it again.",
});

export const RENEWAL_HOOKS: Pick<Backend, "importedLogin" | "prepareRenewal" | "renewLogin"> = {
  /**
   * Repeats the review of the login's token while that is valid, which also notices a deleted pod. Afterwards it asks for the
   * account itself.
   */
  async prepareRenewal(context, { internal }) {
    const { reviewed, ...login } = internal as Login;
    const { roleName, account } = login;
    const rules = readRules(context.storage, roleName);
    const { config, role } = rules;
    checkBinding(role, account);
    // The client gave its token to this server only, whatever the mount's administrator has configured since.
    const token = reviewed?.host === config.connection.host ? parseAccountToken(reviewed.jwt) : undefined;
    if (token !== undefined && context.presentMs() + CLOCK_LEEWAY_MS < token.expiryMs) {
      return review(context, { roleName, jwt: token.jwt, isLogin: false });
    }
    const { signal } = boundedWait(context.signal);
    const server = apiServerOf(context.mount, config.connection);
    await checkAccountExists(server, account, { signal, isOptional: login.isMoved === true });
    if (!isListed(role.namespaces, account.namespace)) await checkSelector(server, { role, account }, signal);
    return { login, rules };
  },
  renewLogin({ storage, prepared }, held) {
    const { login, rules } = prepared as Reviewed;
    if (!isDeepStrictEqual(rules, readRules(storage, login.roleName))) return NEEDS_PREPARE;
    return withSamePolicies(held, grantFor(rules.role, login));
  },
  importedLogin(_storage, { data, metadata }) {
    const fact = (name: string): string => metadata.get(`service_account_${name}`) ?? "";
    const roleName = data.text("role").toLowerCase();
    const account = {
      namespace: fact("namespace"),
      name: fact("name"),
      uid: fact("uid"),
      secretName: fact("secret_name"),
    };
    return movedRoleLogin("role/", roleName, (): Login => ({ roleName, account, isMoved: true }));
  },
};

function readRules(storage: PrepareContext["storage"], roleName: string): Rules {
  const [config, role] = [CONFIG.read(storage), ROLES.read(storage, roleName)];
  if (config !== undefined && role !== undefined) return { config, role };
  throw refused(role === undefined ? `invalid role name "${roleName}"` : "no API server is configured: write config");
}

async function review(
  context: PrepareContext,
  { roleName, jwt, isLogin }: { readonly roleName: string; readonly jwt: string; readonly isLogin: boolean },
): Promise<Reviewed> {
  const rules = readRules(context.storage, roleName);
  const { config, role } = rules;
  const token = parseAccountToken(jwt);
  await checkLocally(rules, token, context.presentMs());
  const { signal } = boundedWait(context.signal);
  const configured = apiServerOf(context.mount, config.connection);
  const server = { ...configured, token: configured.token || jwt };
  await reviewToken(server, token, { audiences: audiencesToReview(role, token), signal });
  const { account } = token;
  if (!isListed(role.namespaces, account.namespace)) await checkSelector(server, { role, account }, signal);
  const login = { roleName, account, reviewed: { jwt, host: config.connection.host } };
  if (!isLogin || config.usesAnnotations !== true) return { login, rules };
  return { login, rules, annotated: await annotatedMetadata(server, account, signal) };
}

/** Without any, the API server reviews the token for its own audience, which only it knows. */
function audiencesToReview(role: RoleRow, { audiences }: AccountToken): readonly string[] {
  if (role.audience !== "") return [role.audience];
  return role.allowsAnyAudience ? audiences : audiences.filter((audience) => OWN_AUDIENCES.includes(audience));
}

async function checkSelector(
  server: ApiServer,
  { role: { selector }, account: { namespace } }: { readonly role: RoleRow; readonly account: ServiceAccount },
  signal: AbortSignal,
): Promise<void> {
  if (!(await selectsNamespace(server, { selector, namespace }, signal))) throw denied("namespace not authorized");
}

/** Refuses a token without a call to the API server where that is possible. */
async function checkLocally({ config, role }: Rules, token: AccountToken, presentMs: PresentMs): Promise<void> {
  if (config.pemKeys.length > 0 && (await verifiedClaims(token.jwt, signingKeysOf(config))) === undefined)
    throw denied("none of pem_keys has signed the jwt");
  if (token.expiryMs + CLOCK_LEEWAY_MS < presentMs) throw denied("the jwt has expired");
  if (config.checksIssuer && token.issuer !== (config.issuer || ISSUER_OF_SECRETS))
    throw denied("invalid issuer (iss) claim");
  if (role.audience !== "" && !token.audiences.includes(role.audience)) throw denied("invalid audience (aud) claim");
  checkBinding(role, token.account);
}

/** Does not evaluate the selector, which needs the API server. */
function checkBinding(role: RoleRow, { namespace, name }: ServiceAccount): void {
  if (!isListed(role.namespaces, namespace) && role.selector.text === "") throw denied("namespace not authorized");
  if (!isListed(role.names, name)) throw denied("service account name not authorized");
}

function isListed(patterns: readonly string[], name: string): boolean {
  return patterns.some((pattern) => matchesGlob(pattern, name));
}

function grantFor(role: RoleRow, login: Login, annotated: ReadonlyMap<string, string> = new Map()): TokenGrant {
  const { namespace, name, uid, secretName } = login.account;
  const facts = new Map([
    ["service_account_name", name],
    ["service_account_namespace", namespace],
    ["service_account_secret_name", secretName],
    ["service_account_uid", uid],
  ]);
  const reserved = [...facts.keys()].find((key) => annotated.has(key));
  if (reserved !== undefined) throw refused(`an annotation of the service account sets the reserved key ${reserved}`);
  return grantOf(role.token, {
    displayName: `${namespace}-${name}`,
    aliasName: role.aliasSource === "serviceaccount_uid" ? uid : `${namespace}/${name}`,
    aliasMetadata: new Map([...facts, ...Object.entries(metadataOf(annotated))]),
    metadata: new Map([["role", login.roleName], ...facts]),
    role: login.roleName,
    rolePath: `role/${login.roleName}`,
    internal: login,
  });
}
