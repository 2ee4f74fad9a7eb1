/**
 * `login`: exchanges a role's id and one of its secret ids for a token. The command that creates the token also counts
 * the use.
 */

import {
  awaitsCutOver,
  beforeCutOver,
  invalid,
  type LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { Lockout } from "@strongroom/logical/lockout";
import { Networks } from "@strongroom/runtime";
import { loginPath } from "../common/login-path.ts";
import { boundCidrs, grantOf } from "../common/token-settings.ts";
import { endSecretId, locateSecretId } from "./imported-secret-ids.ts";
import { askAboutSecretId, oldSecretId } from "./old-secret-id.ts";
import { findRole, type RoleRow } from "./role-row.ts";
import { hashSecretId, isExpired, readSecretId, rewriteSecretId, type SecretIdRow } from "./secret-id-row.ts";
import { looksGenerated } from "./uuid.ts";

const INVALID = "invalid role or secret ID";
const NO_ROLE = { number: "none" };

export const pathLogin: PathDefinition = loginPath({
  fields: {
    role_id: { type: "string", secret: true, description: "The role ID.", default: "" },
    secret_id: { type: "string", secret: true, size: "medium", description: "A secret ID of the role.", default: "" },
  },
  prepare: (context, request, fields) =>
    askAboutSecretId(context, request, {
      roleId: fields.get("role_id").trim(),
      secretId: fields.get("secret_id").trim(),
    }),
  preparesOnDemand: true,
  handler: (context, request, fields) =>
    login(context, request, fields.get("role_id").trim(), fields.get("secret_id").trim()),
  synopsis: "Log in with a role ID and a secret ID.",
  description:
    "Too many failed logins in a row lock out the role's custom secret IDs for a while. A generated one is never locked out.",
});

function login(context: RequestContext, request: LogicalRequest, roleId: string, secretId: string): LogicalResponse {
  if (roleId === "") throw invalid("missing role_id");
  const found = findRole(context.storage, roleId);
  // A client with correct credentials in the wrong network is not guessing, and must not lock the role for others.
  const outside = (): LogicalError => refused(unauthorized(request), "not_counted");
  if (found === undefined) {
    // The same work and response as for an existing role that requires a secret id.
    if (secretId === "") throw invalid("missing secret_id");
    readSecretId(context.storage, NO_ROLE, hashSecretId(context.storage, NO_ROLE, secretId));
    const unknown = looksGenerated(secretId) ? undefined : new Lockout(context, roleId, false);
    unknown?.check();
    return refusal(context, unknown);
  }
  const { name, role } = found;
  if (!admits(role.secretIdBoundCidrs, request)) throw outside();
  if (!role.bindSecretId) return grant(request, name, role);
  if (secretId === "") throw invalid("missing secret_id");
  const { hash, row } = locateSecretId(context.storage, role, secretId);
  const lockout = mayBeGuess(secretId, role, row) ? new Lockout(context, name, true) : undefined;
  lockout?.check();
  // Until the cut-over only the old server counts the uses of a moved one, which a bridge can spend there.
  const waits = row !== undefined && row.numUses > 0 && awaitsCutOver(context, row.move);
  const secret = waits
    ? oldSecretId(context, role, hashSecretId(context.storage, role, secretId))
    : (row ?? oldSecretId(context, role, hash));
  if (waits && secret === undefined) throw refused(beforeCutOver("spends the uses of this secret ID"), "not_counted");
  if (secret === "unasked") return NEEDS_PREPARE;
  if (secret === "outside") throw outside();
  if (secret === undefined || isExpired(secret, context.nowMs)) return refusal(context, lockout);
  if (!admits(secret.cidrList, request)) throw outside();
  takeUse(context, role, hash, secret);
  if (secret.numUses === 1) context.recordEnd?.({ kind: "secret_id", name: secret.accessor, of: name });
  lockout?.succeeded(context.storage);
  return grant(request, name, role, secret);
}

/** A generated secret ID cannot be guessed, so the lockout neither refuses a valid one nor counts one that has ended. */
function mayBeGuess(secretId: string, role: RoleRow, row: SecretIdRow | undefined): boolean {
  return !looksGenerated(secretId) || (row === undefined ? role.hasChosenUuid : row.isChosenUuid) === true;
}

/** Returns the refusal that commits the count. Without a lockout there is nothing to commit, and it throws. */
function refusal({ storage }: RequestContext, lockout: Lockout | undefined): LogicalResponse {
  if (lockout === undefined) throw refused(INVALID, "not_counted");
  lockout.failed(storage);
  return { kind: "refusal", error: invalid(INVALID) };
}

/** The last use deletes the secret id. */
function takeUse(context: RequestContext, role: RoleRow, hash: string, secret: SecretIdRow): void {
  const { storage, nowMs } = context;
  if (secret.numUses === 0) return;
  if (secret.numUses === 1) endSecretId(context, role, hash, secret);
  else
    rewriteSecretId(storage, role, hash, { ...secret, numUses: secret.numUses - 1, lastUpdatedMs: Math.floor(nowMs) });
}

function grant({ remoteAddress }: LogicalRequest, name: string, role: RoleRow, secret?: SecretIdRow): LogicalResponse {
  const metadata = new Map([...Object.entries(secret?.metadata ?? {}), ["role_name", name]]);
  const granted = grantOf(role.token, {
    displayName: "",
    aliasName: role.roleId,
    // Without the metadata of the secret id: the role's other tokens share the alias.
    aliasMetadata: new Map([["role_name", name]]),
    metadata,
    role: name,
    rolePath: `role/${name}`,
    internal: { name, number: role.number, rolePolicies: role.token.policies },
  });
  const own = secret?.tokenBoundCidrs ?? [];
  const cidrs = boundCidrs(role.token, remoteAddress, own.length === 0 ? role.token.boundCidrs : withinRole(own, role));
  const credential = secret && { accessor: secret.accessor, origin: secret.origin };
  return { kind: "auth", grant: { ...granted, boundCidrs: cidrs, credential } };
}

/** The role's networks may have changed since the secret ID got its own. Throws `LogicalError` if they share no address. */
function withinRole(own: readonly string[], { token: { boundCidrs: limit } }: RoleRow): readonly string[] {
  if (limit.length === 0) return own;
  const inside = (blocks: readonly string[], outer: readonly string[]): string[] => {
    const networks = Networks.parse(outer);
    return blocks.filter((block) => networks?.covers(block));
  };
  const kept = inside(own, limit);
  if (kept.length === own.length) return own;
  // Two blocks overlap only if one contains the other.
  const shared = [...new Set([...kept, ...inside(limit, own)])];
  if (shared.length > 0) return shared;
  throw refused("the token_bound_cidrs of the secret ID lie outside those of the role", "not_counted");
}

function admits(cidrs: readonly string[], { remoteAddress }: LogicalRequest): boolean {
  return Networks.parse(cidrs)?.admit(remoteAddress) === true;
}

function unauthorized({ remoteAddress }: LogicalRequest): string {
  return `source address "${remoteAddress}" unauthorized by CIDR restrictions on the secret ID`;
}
