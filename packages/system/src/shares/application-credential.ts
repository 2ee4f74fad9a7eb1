/** Makes the credential of an application: an orphan token, or a login of an auth method. Either has one policy. */

import type { SystemContext } from "@strongroom/core/endpoint";
import { EMPTY_IDENTITY, withIdentity } from "@strongroom/core/identity";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { type ApplicationLogin, denied, NEW_NAME, type Origin, refused, type Touch } from "@strongroom/logical";
import { trimAround } from "@strongroom/runtime";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import type { ReviewServices } from "../access/review.ts";
import { ApplicationRoles } from "./application-roles.ts";
import type { Scope } from "./share-holders.ts";

/** The `kind` can also be `token`. */
export interface CredentialWish extends ApplicationLogin {
  /** The path of the auth method below `auth/`. */
  readonly authPath: string;
  /** 0 for as long as allowed. */
  readonly ttlSeconds: number;
}

interface Grant {
  readonly application: string;
  readonly policy: string;
  readonly origin: Origin;
}

const ORPHAN_PATH = "auth/token/create-orphan";

/** Returns the request by which an administrator makes such a credential. Its denies and gates hold for the share too. */
export function credentialTouch({ kind, authPath }: CredentialWish): Touch {
  if (kind === "token") return { operation: "update", path: ORPHAN_PATH };
  return { operation: "create", path: `${mountPathOf(authPath)}role/${NEW_NAME}` };
}

/** Throws `LogicalError` permission_denied. */
export function requireIssuer(
  { policies, tokens }: ReviewServices,
  context: SystemContext,
  wish: CredentialWish,
): void {
  const { transaction: tx, bearer } = context;
  if (tokens.cutoffs.isOffboarded(tx, bearer.entry)) throw denied("an offboarded client makes no credentials");
  if (wish.kind === "token" && (bearer.entry.type === "batch" || bearer.useLimited))
    throw denied("a batch token, and one with limited uses, make no tokens");
  const touch = credentialTouch(wish);
  if (policies.aclOf(tx, bearer.entry, "write").check(touch).reason.type === "explicit-deny")
    throw denied(`a rule denies this token ${touch.path}, and so such a credential`);
}

/** Returns the roles of the auth method that serves a wish, or undefined for a token. Throws `LogicalError`. */
export function rolesFor(scope: Scope, { kind, authPath }: CredentialWish): ApplicationRoles | undefined {
  if (kind === "token") return undefined;
  const path = mountPathOf(authPath);
  const mount = scope.services.mounts.table(scope.tx, "write").byPath.get(path);
  const hooks = mount?.backend.applicationLogins;
  if (mount === undefined || !hooks?.kinds.includes(kind))
    throw refused(`no auth method for ${kind} is at ${path}: an administrator must set it up, or name another path`);
  if (hooks.admits !== undefined && clusterVersionOf(scope.tx) < VERSION_OF.ownAliases)
    throw refused(`such a login needs cluster version ${VERSION_OF.ownAliases}: upgrade all members`);
  return new ApplicationRoles(scope, mount, hooks);
}

/** Admits a new subject, or issues a credential. Returns the members of the response. Throws `LogicalError`. */
export async function issueLogin(
  { policies }: ReviewServices,
  { transaction: tx, token, nowMs, entropy }: SystemContext,
  { roles, ...wish }: CredentialWish & { readonly roles: ApplicationRoles },
  { policy, origin }: Grant,
): Promise<JsonMembers> {
  const { hooks, storage } = roles;
  const context = { storage, nowMs, entropy };
  const acl = policies.aclOf(tx, token, "write");
  const may = (path: string, operation: "create" | "update"): boolean =>
    acl.check({ path, operation }).outcome === "allowed";
  // An operator may have given the entity of an earlier role more, so only a client with its own right to that role gets it.
  let role = hooks.issue && (await roles.of(policy)).find((name) => may(`${roles.pathOf(name)}/secret-id`, "update"));
  if (role === undefined) {
    role = await roles.freeName(policy, (path) => may(path, "create"));
    hooks.add(context, role, { ...wish, policy });
  }
  return { role, ...hooks.issue?.(context, role, { ttlSeconds: wish.ttlSeconds, origin }), ttl: wish.ttlSeconds };
}

/** The token goes into the `auth` of the response. Returns its other members. */
export function issueToken(
  { mounts, tokens }: ReviewServices,
  context: SystemContext,
  askedSeconds: number,
  { application, policy, origin }: Grant,
): JsonMembers {
  const { transaction: tx, nowMs } = context;
  const mount = mounts.table(tx, "read").token.info;
  const ttlSeconds = Math.min(askedSeconds || Infinity, mount.config.maxLeaseTtlSeconds);
  const token = {
    type: "service",
    parentHash: undefined,
    entityId: "",
    loginMountUuid: "",
    boundCidrs: [],
    policies: [policy],
    noDefaultPolicy: true,
    path: ORPHAN_PATH,
    displayName: `token-${application}`,
    meta: {},
    numUses: 0,
    ttlSeconds,
    // The policy lasts, so only this stops a token that renews itself.
    explicitMaxTtlSeconds: askedSeconds,
    periodSeconds: 0,
    renewable: true,
    role: "",
    mountUuid: mount.uuid,
    internal: {},
    origin: { ...origin, role: "" },
  } as const;
  context.answerAuth(withIdentity(tokens.issuer.issue(tx, token, nowMs), EMPTY_IDENTITY));
  return { ttl: ttlSeconds };
}

function mountPathOf(authPath: string): string {
  return `${AUTH_PREFIX}${trimAround(authPath, "/")}/`;
}
