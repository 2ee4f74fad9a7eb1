/** `login`: exchanges a signed GetCallerIdentity request for a token. */

import { isDeepStrictEqual } from "node:util";
import {
  type Backend,
  boundedWait,
  type FieldSchemas,
  type Fields,
  type LogicalStorage,
  NEEDS_PREPARE,
  noEffect,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  refused,
  type TokenGrant,
} from "@strongroom/logical";
import { loginPath } from "../common/login-path.ts";
import { movedRoleLogin } from "../common/login-roles.ts";
import { nameOf } from "../common/names.ts";
import { grantOf, loginSettings, withSamePolicies } from "../common/token-settings.ts";
import { dependsOnPath, isBound } from "./binding.ts";
import { type Caller, identifyCaller } from "./caller-identity.ts";
import { CLIENT, type ClientRow, DEFAULT_CLIENT } from "./client-row.ts";
import { readIdentity } from "./identity-row.ts";
import { findPrincipal, lookUpPrincipal, parsePrincipal } from "./principal.ts";
import { ROLES, type RoleRow } from "./role-row.ts";
import { rebuildRequest, SIGNED_REQUEST_FIELDS } from "./signed-request.ts";

const EC2_PROOF = { ...noEffect("string", "There are no EC2 logins."), secret: true, size: "medium" } as const;

const FIELDS = {
  role: { type: "string", description: "The name of the role (default: the name of the IAM user or role)." },
  ...SIGNED_REQUEST_FIELDS,
  identity: EC2_PROOF,
  nonce: noEffect("string", "There are no EC2 logins."),
  pkcs7: EC2_PROOF,
  signature: EC2_PROOF,
} as const satisfies FieldSchemas;

/** Stored with the token. */
type Login = { readonly roleName: string; readonly caller: Caller; readonly fullArn: string };

interface Identified {
  readonly login: Login;
  /** The configuration that the request was checked against. */
  readonly client: ClientRow | undefined;
}

export const pathLogin: PathDefinition = loginPath({
  fields: FIELDS,
  longestMs: OUTSIDE_LIMIT_MS,
  prepare: (context, _request, fields) => identify(context, fields),
  handler: ({ storage, prepared }, { remoteAddress }) => {
    const { login, client } = prepared as Identified;
    if (!isDeepStrictEqual(client, CLIENT.read(storage))) return NEEDS_PREPARE;
    const role = admittingRole(storage, login);
    return { kind: "auth", grant: grantFor(storage, role, login, remoteAddress) };
  },
  synopsis: "Log in with credentials of AWS.",
  description: "The client signs a request for its own identity, and STS verifies it.",
});

export const RENEWAL_HOOKS: Pick<Backend, "importedLogin" | "prepareRenewal" | "renewLogin"> = {
  /**
   * Asks IAM whether a principal that the role binds by its unique ID still exists. For other bindings the method may have no
   * access to the caller's account.
   */
  async prepareRenewal(context, { internal }) {
    const { signal } = boundedWait(context.signal);
    // A login that a move has brought lacks the path of its role.
    const login = await withPath(context, internal as Login, signal);
    const { caller } = login;
    if (!admittingRole(context.storage, login).uniqueIds.includes(caller.uniqueId)) return login;
    const found = await findPrincipal(context, caller, signal);
    if (found?.uniqueId !== caller.uniqueId)
      throw refused(`IAM Principal "${caller.arn}" no longer exists, not renewing`);
    return login;
  },
  renewLogin({ storage, prepared }, held) {
    const login = prepared as Login;
    return withSamePolicies(held, grantFor(storage, admittingRole(storage, login), login));
  },
  /** Older releases of Vault have the caller only in the token's metadata. */
  importedLogin(_storage, { data, metadata }) {
    const fact = (name: string): string => data.text(name) || (metadata.get(name) ?? "");
    const [roleName, arn, uniqueId] = [fact("role_name").toLowerCase(), fact("client_arn"), fact("client_user_id")];
    const principal = parsePrincipal(arn);
    return movedRoleLogin(
      "role/",
      roleName,
      (): Login | undefined =>
        principal && {
          roleName,
          caller: { ...principal, arn, uniqueId },
          fullArn: principal.type === "user" ? arn : "",
        },
    );
  },
};

async function identify(context: PrepareContext, fields: Fields<typeof FIELDS>): Promise<Identified> {
  const { storage } = context;
  const { signal } = boundedWait(context.signal);
  const client = CLIENT.read(storage);
  const caller = await identifyCaller(
    rebuildRequest(client ?? DEFAULT_CLIENT, fields),
    signal,
    client?.connection.maxRetries,
  );
  const roleName = nameOf(fields.get("role") || caller.name, "role name");
  const login = { roleName, caller, fullArn: caller.type === "user" ? caller.arn : "" };
  return { login: await withPath(context, login, signal), client };
}

/** Asks IAM for the path of the caller's role, if only that can satisfy a binding. */
async function withPath(context: PrepareContext, login: Login, signal: AbortSignal): Promise<Login> {
  const { roleName, caller, fullArn } = login;
  const role = requireRole(context.storage, roleName);
  if (fullArn !== "" || isBound(role, caller, fullArn) || !dependsOnPath(role, caller)) return login;
  return { ...login, fullArn: (await lookUpPrincipal(context, caller, signal)).fullArn };
}

function requireRole(storage: PrepareContext["storage"], name: string): RoleRow {
  const role = ROLES.read(storage, name);
  if (role === undefined) throw refused(`entry for role ${name} not found`);
  return role;
}

function admittingRole(storage: PrepareContext["storage"], { roleName, caller, fullArn }: Login): RoleRow {
  const role = requireRole(storage, roleName);
  if (!isBound(role, caller, fullArn))
    throw refused(`IAM Principal "${caller.arn}" does not belong to the role "${roleName}"`);
  return role;
}

function grantFor(storage: LogicalStorage, { roleId, token }: RoleRow, login: Login, address?: string): TokenGrant {
  const { accountId, arn, canonicalArn, name, type, uniqueId } = login.caller;
  const { iam_alias: alias, iam_metadata: recorded } = readIdentity(storage);
  const aliases = { role_id: roleId, unique_id: uniqueId, canonical_arn: canonicalArn, full_arn: arn };
  const facts = {
    account_id: accountId,
    auth_type: "iam",
    canonical_arn: canonicalArn,
    client_arn: arn,
    client_user_id: uniqueId,
  };
  const aliasMetadata = new Map(Object.entries(facts).filter(([fact]) => recorded.includes(fact)));
  return grantOf(loginSettings(token, [], address), {
    displayName: type === "user" ? name : arn.slice(arn.indexOf("/") + 1),
    aliasName: aliases[alias],
    aliasMetadata,
    metadata: new Map([...aliasMetadata, ["role_id", roleId]]),
    role: login.roleName,
    rolePath: `role/${login.roleName}`,
    internal: login,
  });
}
