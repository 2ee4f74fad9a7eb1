/** The stages after the handler: they store the token or lease that it grants, and wrap the response. */
import { type AuthResponse, type EffectResponse, LogicalError, type LogicalResponse } from "@strongroom/logical";
import { SystemContext } from "../endpoint/system-context.ts";
import { declaredOf, type EngineTarget, type SystemTarget, type Target } from "../endpoint/target.ts";
import { MfaQuestion } from "../identity/mfa/approvals.ts";
import { engineDeadlineMs } from "../mounts/engine-deadline.ts";
import type { CoreResult } from "../request/request.ts";
import { engineResult, systemResult } from "../request/result.ts";
import type { Admitted } from "./admit.ts";
import { claimUntilMs } from "./engine-effect.ts";
import { type Grantee, grantLease, loginResult } from "./grants.ts";
import { answeredHeaders, credentialHeaders, MFA_HEADER } from "./mount-headers.ts";
import { originOf } from "./origin.ts";
import { MUST_WRITE, type Outcome, restartFor } from "./outcome.ts";
import { checkRoleRate } from "./rate-limit.ts";
import type { Attempt } from "./request-state.ts";
import { protectSharedCredentials } from "./shared-credentials.ts";

/** Stores what the handler's response grants. Throws `LogicalError`. */
export function grant(attempt: Attempt, admitted: Admitted, response: LogicalResponse): Outcome {
  const { target, context } = admitted;
  if (response.kind === "refusal") return { kind: "refusal", error: response.error };
  if (response.kind === "need") return restartFor(response);
  if (response.kind === "effect") return beginEffect(attempt, admitted, response);
  const { services, tx, mode } = attempt;
  // A list response depends only on the listed rows, not on the token use or the wrapping.
  if (mode === "write" && !attempt.state.changes) services.dependencies.barrier.answeredList(tx);
  if (target.kind === "system")
    return { kind: "answer", result: systemAnswer(response, target, SystemContext.of(context)) };
  return response.kind === "auth" ? loginAnswer(attempt, target, response) : engineAnswer(attempt, target, response);
}

/** Puts the result into a new token's cubbyhole, for a request that asks for wrapping. */
export function wrap(attempt: Attempt, result: CoreResult): CoreResult {
  const { services, state, tx, nowMs } = attempt;
  const { wrapper } = services;
  if (!wrapper.wraps(result)) return result;
  state.unwrapped = result;
  return wrapper.wrap(tx, result, { request: state.request, origin: originOf(attempt), nowMs });
}

/** The lease is committed with the handler's writes, claimed until the effect is over. */
function beginEffect(attempt: Attempt, admitted: Admitted, response: EffectResponse): Outcome {
  const { target } = admitted;
  const { services, state, tx, mode } = attempt;
  if (mode === "read") return MUST_WRITE;
  protectSharedCredentials(attempt, admitted, response);
  const nowMs = services.dependencies.clock.monotonicMs();
  const deadlineMs = engineDeadlineMs(nowMs, state.request);
  const claimedUntilMs = claimUntilMs(attempt.nowMs, deadlineMs - nowMs);
  const granted =
    response.lease &&
    grantLease(tx, leaseholderOf(attempt, target), response.lease, services.tokens, { claimedUntilMs });
  const origin = state.request.wrapTtlSeconds === undefined ? undefined : originOf(attempt);
  return { kind: "engine-effect", mount: target.mount, response, granted, origin, deadlineMs };
}

function loginAnswer(attempt: Attempt, target: EngineTarget, response: AuthResponse): Outcome {
  const { services, state, tx } = attempt;
  checkRoleRate(services, state, target, response.grant.role);
  const mfaHeaders = credentialHeaders(target, state.request.header)?.get(MFA_HEADER) ?? [];
  const aliasCase = target.backend.aliasCase?.(services.mounts.storage(tx, target.engine));
  const grantee = { ...granteeOf(attempt, target), mfaHeaders, aliasCase, approvals: state.approvals };
  const result = loginResult(tx, grantee, response, services);
  if (result instanceof MfaQuestion) return restartFor(result);
  return result instanceof LogicalError ? { kind: "refusal", error: result } : { kind: "answer", result };
}

function engineAnswer(attempt: Attempt, target: EngineTarget, response: LogicalResponse): Outcome {
  const plain = engineResult(response, target.mount.type);
  if (response.kind !== "data" || plain.kind !== "data") return { kind: "answer", result: plain };
  const headers = answeredHeaders(target.engine.entry, response.headers);
  const result = headers === undefined ? plain : { ...plain, headers };
  const { lease, ttlSeconds } = response;
  if (lease === undefined) {
    if (ttlSeconds === undefined) return { kind: "answer", result };
    return { kind: "answer", result: { ...result, lease: { leaseId: "", renewable: false, ttlSeconds } } };
  }
  // The credential was only read, but its lease must be written.
  if (attempt.mode === "read") return MUST_WRITE;
  const granted = grantLease(attempt.tx, leaseholderOf(attempt, target), lease, attempt.services.tokens);
  const warnings = [...(plain.warnings ?? []), ...granted.warnings];
  return { kind: "answer", result: { ...result, lease: granted.info, ...(warnings.length > 0 && { warnings }) } };
}

function systemAnswer(response: LogicalResponse, target: SystemTarget, context: SystemContext): CoreResult {
  if (context.replayed !== undefined) return context.replayed;
  const { mount } = target;
  const result = systemResult(response, mount.type, declaredOf(target).reply);
  const { auth, lease, wrap } = context;
  if (auth === undefined && lease === undefined && wrap === undefined) return result;
  const beside = { ...(auth && { auth }), ...(lease && { lease }), ...(wrap && { wrap }) };
  return result.kind === "data"
    ? { ...result, ...beside }
    : { kind: "data", status: 200, data: null, mountType: mount.type, ...beside };
}

function granteeOf({ state, bearer, nowMs }: Attempt, target: Target): Grantee {
  return { mount: target.mount, path: target.path, remoteAddress: state.request.remoteAddress, bearer, nowMs };
}

function leaseholderOf(attempt: Attempt, target: Target): Parameters<typeof grantLease>[1] {
  return { ...granteeOf(attempt, target), origin: originOf(attempt) };
}
