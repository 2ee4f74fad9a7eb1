/** Makes the credential of an application: an orphan token, or a login of an auth method. Either has one policy. */

import type { SystemContext } from "@strongroom/core/endpoint";
import { EMPTY_IDENTITY, withIdentity } from "@strongroom/core/identity";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { denied, NEW_NAME, type Origin, refused, type Touch } from "@strongroom/logical";
import { trimAround } from "@strongroom/runtime";
import type { ReviewServices } from "../access/review.ts";

export interface CredentialWish {
  readonly kind: "token" | "approle";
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
export function credentialTouch({ kind, authPath }: Omit<CredentialWish, "ttlSeconds">): Touch {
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
  if (bearer.entry.type === "batch" || bearer.useLimited || tokens.cutoffs.isOffboarded(tx, bearer.entry))
    throw denied("a batch token, one with limited uses, and one of an offboarded client make no credentials");
  const touch = credentialTouch(wish);
  if (policies.aclOf(tx, bearer.entry, "write").check(touch).reason.type === "explicit-deny")
    throw denied(`a rule denies this token ${touch.path}, and so such a credential`);
}

/** Returns the members of the response. A token goes into its `auth`. Throws `LogicalError`. */
export function issueCredential(
  services: ReviewServices,
  context: SystemContext,
  wish: CredentialWish,
  grant: Grant,
): JsonMembers {
  if (wish.kind === "token") return issueToken(services, context, wish.ttlSeconds, grant);
  const { transaction: tx, nowMs, entropy } = context;
  const path = mountPathOf(wish.authPath);
  const mount = services.mounts.table(tx, "write").byPath.get(path);
  const hooks = mount?.backend.applicationLogins;
  if (mount === undefined || hooks === undefined)
    throw refused(`there is no AppRole auth method at ${path}: an administrator must enable it, or choose a token`);
  const { ttlSeconds } = wish;
  const login = hooks.add({ storage: services.mounts.storage(tx, mount), nowMs, entropy }, { ...grant, ttlSeconds });
  return { ...login, ttl: ttlSeconds };
}

function issueToken(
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
