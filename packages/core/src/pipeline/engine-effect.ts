/**
 * Runs an engine's change to another system, such as creating a database user, once the request's transaction has
 * committed its lease. Until the lease is confirmed, its row looks as if this node were revoking it. So if the node
 * dies at any step, the claim lapses and the leader has the engine undo what there is.
 */

import { type EffectResult, type Internal, NoEffectError, refused } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { CoreServices } from "../endpoint/services.ts";
import { EngineTimeoutError, withDeadline } from "../mounts/engine-deadline.ts";
import { EngineWork } from "../mounts/engine-work.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import { engineResult } from "../request/result.ts";
import { delegatedWork } from "../standing/delegated-work.ts";
import type { Commands } from "../token/token-revoker.ts";
import type { GrantedLease } from "./grants.ts";
import type { EngineEffect } from "./outcome.ts";
import { requestCommands } from "./request-commands.ts";
import { pacerOf, type RequestState } from "./request-state.ts";

interface Amendment {
  /** The engine's new data for the lease, if it has given any. */
  readonly internal: Internal | undefined;
}

/** After the deadline, before the leader undoes the effect: the other system may still finish a statement. */
const CLAIM_MARGIN_MS = 30_000;
/** For the commands that follow an effect, whatever is left of the request's time. */
const SETTLE_LIMIT_MS = 10_000;

/** The log time until which no other node revokes the lease of an effect that may take `limitMs`. */
export function claimUntilMs(logTimeMs: number, limitMs: number): number {
  return Math.ceil(logTimeMs + limitMs + CLAIM_MARGIN_MS);
}

/**
 * Runs an engine's work on another system. Throws the engine's errors, and `LogicalError` if the token or the mount was
 * deleted in the meantime, or the client has left.
 */
export async function runEngineEffect(
  services: CoreServices,
  state: RequestState,
  effect: EngineEffect,
): Promise<CoreResult> {
  const { mount, response, granted, origin } = effect;
  let outcome: EffectResult;
  let internal: Internal | undefined;
  try {
    outcome = await perform(services, state, effect, (amended) => {
      internal = amended;
    });
  } catch (error) {
    if (granted !== undefined) await giveUp(services, state, granted, { error, internal });
    throw error instanceof NoEffectError ? error.reason : error;
  }
  const warnings = [...(response.warnings ?? []), ...(outcome.warnings ?? []), ...(granted?.warnings ?? [])];
  const answered = engineResult({ ...outcome, ...(warnings.length > 0 && { warnings }) }, mount.type);
  const result = granted === undefined || answered.kind !== "data" ? answered : { ...answered, lease: granted.info };
  const { request } = state;
  const wraps = origin !== undefined && services.wrapper.wraps(result);
  if (granted === undefined && !wraps) return result;
  const { store } = services.dependencies;
  const settled = await settlingCommands(services, state).write((tx): CoreResult | undefined => {
    if (granted !== undefined && !confirm(tx, services, state, { ...effect, internal })) return undefined;
    return wraps ? services.wrapper.wrap(tx, result, { request, origin, nowMs: store.logTimeMs() }) : result;
  });
  if (settled === undefined) {
    const reason = hasLeft(request) ? "the client has left" : "the token or the mount was revoked";
    throw refused(`${reason} while the credential was created`);
  }
  if (wraps) state.unwrapped = result;
  return settled;
}

function perform(
  services: CoreServices,
  state: RequestState,
  { mount, response, granted, deadlineMs }: EngineEffect,
  amendLease: (internal: Internal) => void,
): Promise<EffectResult> {
  const { dependencies, mounts, passwordPolicies } = services;
  const { store, clock, timers } = dependencies;
  const { request, namespace } = state;
  const pacer = pacerOf(state);
  // A credential that is cut off halfway can be revoked only when its claim lapses. A finished one is revoked at once.
  const clientSignal = granted === undefined ? request.signal : undefined;
  return withDeadline({ clock, timers, deadlineMs, signal: clientSignal }, (signal) => {
    const commands = requestCommands(store, namespace, { deadlineMs, signal, pacer });
    const work = new EngineWork({ ...dependencies, mounts, passwordPolicies, mount, signal, pacer, commands });
    const delegated = delegatedWork(services, namespace, work, commands);
    return pacer.timed(() => response.run({ ...work.withLease(granted?.held), amendLease, delegated }));
  });
}

export function hasLeft({ signal, hasClientLeft }: CoreRequest): boolean {
  return signal?.aborted === true || hasClientLeft?.() === true;
}

/** False if the lease is to be revoked, because its client has left, or its token or mount does not exist any more. */
function confirm(
  tx: Transaction,
  services: CoreServices,
  state: RequestState,
  { mount, granted, internal }: EngineEffect & Amendment,
): boolean {
  const { tokens, mounts, dependencies } = services;
  const { presented } = state;
  const nowMs = dependencies.store.logTimeMs();
  const valid =
    !hasLeft(state.request) &&
    mounts.isEnabled(tx, mount.uuid) &&
    presented !== undefined &&
    tokens.authenticator.find(tx, presented, "write", nowMs) !== undefined;
  if (granted === undefined) return false;
  if (tokens.leases.settle(tx, granted.info.leaseId, valid ? "live" : "revoke", internal)) return true;
  // The leader may have revoked the lease before the effect was complete, so it is revoked once more.
  const lease = { ...granted.registered, ...(internal && { internal }) };
  tokens.leases.register(tx, { ...lease, tokenHash: undefined, expireTimeMs: nowMs, origin: {} });
  return false;
}

/** Best effort: without it the claim lapses, and the leader revokes the lease. */
async function giveUp(
  services: CoreServices,
  state: RequestState,
  { info }: GrantedLease,
  { error, internal }: Amendment & { readonly error: unknown },
): Promise<void> {
  const { dependencies, tokens } = services;
  // The other system may still be working on it, so the claim must expire by itself.
  if (error instanceof EngineTimeoutError) return;
  const outcome = error instanceof NoEffectError ? "forget" : "revoke";
  try {
    const commands = settlingCommands(services, state);
    await commands.write((tx) => void tokens.leases.settle(tx, info.leaseId, outcome, internal));
  } catch (failure) {
    dependencies.logger.warn("a lease whose secret was not created is revoked later", {
      lease: info.leaseId,
      error: asError(failure),
    });
  }
}

/** Returns the commands that follow the work in another system. */
export function settlingCommands({ dependencies: { store, clock } }: CoreServices, state: RequestState): Commands {
  const deadlineMs = clock.monotonicMs() + SETTLE_LIMIT_MS;
  return requestCommands(store, state.namespace, { deadlineMs, pacer: pacerOf(state) });
}
