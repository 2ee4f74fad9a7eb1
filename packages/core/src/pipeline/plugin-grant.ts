/**
 * Stores what a plugin's answer grants, in one command after the call: a lease or a token, the wrapping, and the response for
 * an idempotency key. A credential whose lease is not committed is revoked at once, and never reaches the client.
 */
import { type LeaseGrant, type LogicalResponse, type RawJson, refused } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { EngineTarget } from "../endpoint/target.ts";
import { isAuthMount } from "../mounts/mount-entry.ts";
import { invalidAnswer } from "../plugins/failures.ts";
import type { CoreResult } from "../request/request.ts";
import type { Admitted } from "./admit.ts";
import { grant } from "./answer.ts";
import { hasLeft, settlingCommands } from "./engine-effect.ts";
import { askSecondFactor } from "./handler.ts";
import { originOf } from "./origin.ts";
import type { Outcome } from "./outcome.ts";
import type { Attempt } from "./request-state.ts";
import { resolvedRequest } from "./resolved-request.ts";

const REVOKE_LIMIT_MS = 10_000;

export interface Answered {
  readonly response: LogicalResponse;
  /** Set if the plugin wants its answer wrapped. */
  readonly wrapTtlSeconds?: number | undefined;
  /** The data that comes with a token. */
  readonly loginData?: RawJson | undefined;
}

/** Throws `LogicalError`, and the errors of a commit. */
export async function grantAnswer(
  attempt: Attempt,
  admitted: Admitted,
  target: EngineTarget,
  answered: Answered,
): Promise<CoreResult> {
  const { services, state, bearer } = attempt;
  const { response } = answered;
  const lease = response.kind === "data" ? response.lease : undefined;
  const isLoginMount = isAuthMount(target.engine.entry);
  if (response.kind === "auth" && (!isLoginMount || bearer !== undefined)) throw invalidAnswer("a token");
  const wrapTtlSeconds = leastOf(state.request.wrapTtlSeconds, answered.wrapTtlSeconds);
  const stores = lease !== undefined || response.kind === "auth" || wrapTtlSeconds !== undefined;
  // Such a response needs nothing of the transaction, which has ended.
  if (!stores && state.once === undefined) return resultOf(grant({ ...attempt, mode: "read" }, admitted, response));
  state.tookEffect = true;
  const stored = {
    ...answered,
    wrapTtlSeconds,
    ...(wrapTtlSeconds !== undefined && { response: wrappable(response) }),
  };
  try {
    if (lease !== undefined && (isLoginMount || bearer === undefined)) throw invalidAnswer("a lease");
    for (;;) {
      const outcome = await settlingCommands(services, state).write((tx) =>
        store(again(attempt, tx), admitted, target, stored),
      );
      if (outcome.kind !== "restart" || outcome.reason !== "needs-second-factor") return resultOf(outcome);
      await askSecondFactor(services, state, outcome.question);
    }
  } catch (error) {
    if (lease !== undefined) await revokeUnleased(attempt, target, lease);
    throw error;
  }
}

/** A plugin's body without an envelope may be a secret. It gets an envelope, with the members in which the plugin has sent it. */
function wrappable(response: LogicalResponse): LogicalResponse {
  if (response.kind !== "raw" || response.body.length === 0) return response;
  const { status = 200, contentType = "", body } = response;
  if (status >= 300) return response;
  const data = { http_status_code: status, http_content_type: contentType, http_raw_body: body.toBase64() };
  return { kind: "data", data };
}

function again(attempt: Attempt, tx: Transaction): Attempt {
  return { ...attempt, tx, mode: "write", nowMs: attempt.services.dependencies.store.logTimeMs() };
}

function store(attempt: Attempt, admitted: Admitted, target: EngineTarget, answered: Answered): Outcome {
  const { services, state, tx, nowMs } = attempt;
  const { mounts, tokens, wrapper } = services;
  const { response, wrapTtlSeconds, loginData } = answered;
  const isLeased = response.kind === "data" && response.lease !== undefined;
  if (isLeased || response.kind === "auth") {
    mounts.guard(tx, target.mount.uuid);
    if (mounts.all(tx, "read").entries.enabled(target.mount.uuid)?.path !== target.mount.path) {
      throw refused("the mount was disabled or moved while the plugin answered");
    }
  }
  const outcome = grant(attempt, admitted, response);
  if (outcome.kind === "restart") tx.discardWrites();
  if (outcome.kind === "refusal") state.once?.release(tx);
  if (outcome.kind !== "answer") return outcome;
  if (isLeased) {
    // A client with an idempotency key can still fetch its credential.
    if (state.once === undefined && hasLeft(state.request)) throw refused("the client has left");
    const holder = state.presented && tokens.authenticator.find(tx, state.presented, "write", nowMs);
    if (holder === undefined) throw refused("the token was revoked while the credential was created");
  }
  let { result } = outcome;
  if (loginData !== undefined && result.kind === "data" && result.auth?.mfaRequirement === undefined) {
    result = { ...result, data: loginData };
  }
  if (wrapTtlSeconds !== undefined && wrapper.wraps(result)) {
    state.unwrapped = result;
    result = wrapper.wrap(tx, result, {
      request: { ...state.request, wrapTtlSeconds },
      origin: originOf(attempt),
      nowMs,
    });
  }
  state.once?.complete(tx, result, resolvedRequest(state, target));
  return { kind: "answer", result };
}

function resultOf(outcome: Outcome): CoreResult {
  if (outcome.kind === "answer") return outcome.result;
  throw outcome.kind === "refusal" ? outcome.error : invalidAnswer("an unfinished response");
}

/**
 * Revokes a credential that no client will get. If the plugin cannot do that now, a lease that has already ended makes the leader
 * go on trying. Never rejects.
 */
export async function revokeUnleased(
  { services, state }: Attempt,
  target: EngineTarget,
  { internal }: LeaseGrant,
): Promise<void> {
  const { dependencies, plugins, mounts, tokens } = services;
  const { mount, below: path } = target;
  const nowMs = Math.floor(dependencies.store.logTimeMs());
  const times = { issueTimeMs: nowMs, expireTimeMs: nowMs };
  try {
    const lease = { leaseId: target.path, path, ...times, incrementSeconds: 0, internal };
    const deadlineMs = dependencies.clock.monotonicMs() + REVOKE_LIMIT_MS;
    if ((await plugins.call(mount.uuid, { kind: "revoke", lease }, { deadlineMs })).kind === "empty") return;
    await settlingCommands(services, state).write((tx) => {
      const current = mounts.table(tx, "read").byUuid.get(mount.uuid);
      if (current?.backend.revoke === undefined) throw refused("the mount has no leases");
      const place = { path: current.entry.path + path, mountUuid: mount.uuid, tokenHash: undefined };
      tokens.leases.register(tx, { kind: "secret", ...place, ...times, renewable: false, internal, origin: {} });
    });
  } catch (error) {
    const fields = { path: target.path, requestId: state.request.id, error: asError(error) };
    dependencies.logger.error(
      "a plugin's credential has no lease and could not be revoked; it may still be valid",
      fields,
    );
  }
}

function leastOf(first: number | undefined, second: number | undefined): number | undefined {
  return first === undefined || second === undefined ? (first ?? second) : Math.min(first, second);
}
