/** The stage that checks a request against its token's policies: the path, and then the parameters. */
import {
  DEFAULT_JSON_LIMITS,
  type LogicalRequest,
  type Operation,
  UNAUTHENTICATED_JSON_LIMITS,
} from "@strongroom/logical";
import { describeFactors, includesGate, joinedGate } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { enclosingOwner } from "../common/namespace.ts";
import { effectPathsOf } from "../endpoint/effect-paths.ts";
import { aclPathOf, type Target, takesPolicy, targetOf } from "../endpoint/target.ts";
import { type Approval, permissionIn } from "../policies/permission.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import { APPROVAL_TTL_SECONDS } from "../shares/share-rules.ts";
import type { Bearer } from "../token/authenticator.ts";
import { Authorization } from "./authorize.ts";
import { claimsEmergency, type Emergency, emergencyOf } from "./emergency-claim.ts";
import { requireImport } from "./import-route.ts";
import { factorsToAsk, holdingProtections } from "./protection.ts";
import { isRecoveryPlan, type RecoveryPlan } from "./recovery-plan.ts";
import { type Attempt, takesBody } from "./request-state.ts";
import type { SnapshotUse } from "./snapshot-request.ts";

/** The part of a resolved request that the policies judge. */
interface Question {
  readonly asked: LogicalRequest;
  readonly operation: Operation;
  readonly snapshotUse: SnapshotUse | undefined;
}

interface Allowed {
  /** The request with its body. */
  readonly asked: LogicalRequest;
  readonly sudo: boolean;
  /** Set if the policy hides keys from this list. */
  readonly showsKey: ((key: string) => boolean) | undefined;
  /** Set for the plan of a recovery. */
  readonly plan?: RecoveryPlan | undefined;
}

/** The policies allow the request once it is approved. */
export interface Gated extends Allowed, Approval {
  readonly kind: "gated";
}

export type Permit = Gated | (Allowed & { readonly kind: "permitted"; readonly emergency?: Emergency | undefined });

interface Obstacles {
  readonly needed?: Approval;
  readonly emergency?: Emergency;
}

const FREE: Obstacles = {};

/** Throws `PermissionDeniedError`, and `LogicalError` if the body is not a JSON object. */
export function authorize(attempt: Attempt, { asked, operation, snapshotUse }: Question): Permit {
  const { services, state, tx, target, bearer, mode } = attempt;
  const { request, trail } = state;
  const recovers = snapshotUse?.recovers === true;
  if (recovers) {
    trail.operation = "recover";
    trail.isPlanned = isRecoveryPlan(snapshotUse);
  }
  const authorization =
    bearer === undefined || !takesPolicy(target, operation)
      ? undefined
      : Authorization.byPath(services, tx, {
          bearer,
          request,
          operation: recovers ? "recover" : operation,
          target,
          mode,
        });
  const hasBody = !recovers && takesBody(operation) && target?.match?.route.rawBody !== true;
  const limits = bearer === undefined ? UNAUTHENTICATED_JSON_LIMITS : DEFAULT_JSON_LIMITS;
  const body = hasBody ? state.body.object(limits) : undefined;
  authorization?.checkParameters(state.changes ? body : request.query);
  const showsKey =
    operation === "list" && target && authorization ? keyFilter(attempt, target, authorization) : undefined;
  if (!recovers) trail.operation = operation;
  if (target?.kind !== "system" || target.declared?.omitsAuditedBody !== true) trail.body = body;
  trail.route = target?.match?.route;
  trail.grantedBy = authorization?.grantedBy ?? [];
  requireImport(attempt);
  const allowed = { ...asked, operation, body };
  const isTimed = authorization !== undefined && (bearer?.identity.endMs ?? bearer?.entry.origin?.gates) !== undefined;
  state.grounds = isTimed
    ? { asked: allowed, operation: recovers ? "recover" : operation, permissions: [] }
    : undefined;
  const sudo = authorization?.sudo ?? false;
  const { needed, emergency } = authorization === undefined ? FREE : obstaclesOf(attempt, authorization, allowed);
  if (isRecoveryPlan(snapshotUse))
    return { kind: "permitted", asked: allowed, sudo, showsKey, plan: planOf(attempt, allowed, needed) };
  return needed === undefined
    ? { kind: "permitted", asked: allowed, sudo, showsKey, emergency }
    : { kind: "gated", asked: allowed, sudo, showsKey, ...needed };
}

/** A plan writes nothing, so it neither waits at a gate nor claims an emergency. It is refused if its run could not wait. */
function planOf(
  { services, state, bearer }: Attempt,
  asked: LogicalRequest,
  needed: Approval | undefined,
): RecoveryPlan {
  if (needed === undefined) return { needsApproval: false };
  services.gatekeeper.requireHoldable({
    bearer: present(bearer, "a gate holds a token"),
    request: state.request,
    asked,
  });
  return { needsApproval: true };
}

/** Joins the gates of the policies with the protections of folders. An emergency passes no gate of a policy. */
function obstaclesOf(attempt: Attempt, authorization: Authorization, asked: LogicalRequest): Obstacles {
  const { state, bearer } = attempt;
  const own = authorization.acl.gated.length > 0 ? neededApproval(attempt, authorization, asked) : undefined;
  const protections = state.changes ? holdingProtections(attempt, authorization, asked) : undefined;
  if (!protections?.length) return own === undefined ? FREE : { needed: own };
  if (own === undefined && claimsEmergency(state.request))
    return { emergency: emergencyOf(state.request, authorization, protections) };
  const factors = factorsToAsk(present(bearer, "a protection holds a token"), protections);
  const gate = present(
    joinedGate([own?.gate, { ttlSeconds: APPROVAL_TTL_SECONDS, factors }]),
    "a protection has a factor",
  );
  return { needed: { effect: [], prefix: "", ...own, gate } };
}

/** True if `bearer` could have done all that the request has done so far, without further approvals. */
export function isPermittedAs(attempt: Attempt, bearer: Bearer, uses: "sudo" | undefined): boolean {
  const { services, state, tx, target, mode } = attempt;
  const { request, grounds, approval } = state;
  if (grounds === undefined) return true;
  const { asked, operation, permissions } = grounds;
  try {
    const authorization = Authorization.byPath(services, tx, { bearer, request, operation, target, mode });
    authorization.checkParameters(state.changes ? asked.body : request.query);
    const { acl, sudo } = authorization;
    const needed = acl.gated.length > 0 ? neededApproval(attempt, authorization, asked) : undefined;
    return (
      (needed === undefined || includesGate(approval?.gate, needed.gate)) &&
      (uses === undefined || sudo) &&
      permissions.every(([path, capability]) => permissionIn(acl, path, capability, approval) === "always")
    );
  } catch (error) {
    if (error instanceof PermissionDeniedError) return false;
    throw error;
  }
}

/** Joins the gates on all paths with the request's effect. Throws `PermissionDeniedError` if no approval would help. */
function neededApproval(
  { services, systems, tx, state: { namespace }, target, bearer }: Attempt,
  { acl, gate: own }: Authorization,
  request: LogicalRequest,
): Approval | undefined {
  const home = present(bearer && enclosingOwner(namespace, bearer.entry), "the policies reach the namespace");
  const { operation } = request;
  const effect = target
    ? effectPathsOf({ services, systems, tx, home }, { namespace, target, operation, request })
    : [];
  for (const touched of effect.filter(({ standing }) => standing)) {
    const gate = acl.gateOn([touched]);
    if (gate === undefined) continue;
    const need = `${touched.operation} on ${JSON.stringify(touched.path)} needs ${describeFactors(gate.factors)}`;
    throw new PermissionDeniedError(`permission denied: standing access cannot wait at a gate, and ${need}`);
  }
  const gate = joinedGate([own, acl.gateOn(effect)]);
  return gate && { gate, effect, prefix: namespace.path.slice(home.path.length) };
}

function keyFilter(
  { services: { mounts }, systems, tx, mode }: Attempt,
  target: Target,
  authorization: Authorization,
): Permit["showsKey"] {
  const folder = target.path.endsWith("/") ? target.path : `${target.path}/`;
  return authorization.keyFilter(folder, (path) =>
    aclPathOf(targetOf(systems, mounts.table(tx, mode), path), path, (mount) => mounts.storage(tx, mount)),
  );
}
