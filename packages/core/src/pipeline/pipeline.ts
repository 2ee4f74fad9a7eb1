/**
 * The stages of a request, in order: namespace, token, path policy, body, parameter policy, audit, handler, its grants,
 * wrapping, token use. All of them are one transaction, which may run several times. Around it are the parts that must
 * run only once (preparations, effects) and the audit of the response.
 */
import { LogicalError, PreparedStaleError } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import { readSnapshot, runTransaction, type Transaction } from "@strongroom/storage";
import { AuditTrail } from "../audit/audit-trail.ts";
import { enterNamespace } from "../common/namespace.ts";
import type { CoreServices } from "../endpoint/services.ts";
import type { SystemBackend } from "../endpoint/system-path.ts";
import { isLogin, resolveTarget, type Target, takesPolicy } from "../endpoint/target.ts";
import type { OnceOnly } from "../idempotency/idempotency.ts";
import { ApprovalNeeded } from "../identity/mfa/approvals.ts";
import { IDENTITY_MOUNT, type MountEntry } from "../mounts/mount-entry.ts";
import { QuotaError } from "../quotas/quota-error.ts";
import { quotaViolations } from "../quotas/quota-metrics.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import type { Bearer, Presented } from "../token/authenticator.ts";
import type { Commands } from "../token/token-revoker.ts";
import type { Mode } from "../token/token-store.ts";
import { afterThisUse, spendUse } from "../token/token-use.ts";
import { Attempt } from "./attempt.ts";
import { checkWritable } from "./authorize.ts";
import { runEngineEffect } from "./engine-effect.ts";
import { countFailedLogin, loginMethodOf } from "./login-metrics.ts";
import { checkRate } from "./rate-limit.ts";
import { RequestBody } from "./request-body.ts";
import { requestCommands } from "./request-commands.ts";
import { changesState, type Outcome, type RequestState, RunAgain } from "./request-state.ts";
import { enterRoute, Rerouted, type Route, type RoutedRequest, routeTo } from "./route.ts";
import { runEffect } from "./run-effect.ts";

/** `login`: the path needs no token. `bearer`: the token may write to it. */
export type BodyAdmission = "login" | "bearer";

const NO_DATA: CoreResult = { kind: "empty" };

export class Pipeline {
  readonly #services: CoreServices;
  readonly #systems: readonly SystemBackend[];

  constructor(services: CoreServices, systems: readonly SystemBackend[]) {
    this.#systems = systems;
    this.#services = services;
  }

  /** The likely route of a request. Throws `LogicalError` invalid_path. */
  route(request: CoreRequest): Route {
    return routeTo(this.#systems, request, this.#services.namespaces.latest.locate(request));
  }

  /** Serves a request on an unsealed node. Refusals are thrown as `StrongroomError`s. */
  async run(route: Route): Promise<CoreResult> {
    const state = this.#begin(route);
    let result: CoreResult;
    try {
      checkRate(this.#services, state);
      result = await this.#serve(state);
      state.request.batch?.accept(result);
    } catch (error) {
      if (error instanceof QuotaError) {
        quotaViolations(this.#services.dependencies.metrics, error.violation).add();
        if (!error.violation.isAudited) throw error;
      }
      const { loginMethod } = state;
      if (loginMethod !== undefined) countFailedLogin(this.#services.dependencies.metrics, loginMethod, error);
      throw await state.trail.refusal(error, state.tookEffect);
    }
    const wrap = result.kind === "data" ? result.wrap : undefined;
    const audited = state.system?.declared?.omitsAuditedData ? NO_DATA : (state.unwrapped ?? result);
    try {
      await state.trail.response(audited, wrap, state.tookEffect);
    } catch (error) {
      if (result.kind === "stream") await result.body[Symbol.asyncIterator]().return?.();
      throw error;
    }
    return result;
  }

  /** Decides without the body, and does not use up the token. Audits refusals. */
  async admitBody(sent: CoreRequest): Promise<BodyAdmission> {
    const { namespaces, dependencies } = this.#services;
    const { deadlineMs, signal } = sent;
    const trail = new AuditTrail(this.#services, sent);
    const admit = (tx: Transaction): BodyAdmission => {
      const route = routeTo(this.#systems, sent, namespaces.tree(tx, "read").locate(sent));
      const { request } = route;
      const routed = { ...route, presented: this.#present(sent), body: new RequestBody(undefined), trail };
      const { target, bearer } = this.#identify(tx, routed, "read");
      if (bearer === undefined) return "login";
      if (takesPolicy(target, request.operation))
        checkWritable(this.#services, tx, { bearer, request, target, mode: "read" });
      return "bearer";
    };
    try {
      return (await runTransaction(dependencies.store, admit, { mode: "read", deadlineMs, signal })).result;
    } catch (error) {
      if (await this.#services.namespaceKeys.recover(error)) return this.admitBody(sent);
      throw await trail.refusal(error, false);
    }
  }

  /** Throws `PermissionDeniedError` unless the token is valid in its own namespace; does not use it up. */
  async checkToken(request: Pick<CoreRequest, "token" | "remoteAddress" | "deadlineMs" | "signal">): Promise<void> {
    const { store } = this.#services.dependencies;
    const { authenticator } = this.#services.tokens;
    const { remoteAddress, deadlineMs, signal } = request;
    const presented = this.#present(request);
    const check = (tx: Transaction): void => {
      const entry = presented && authenticator.find(tx, presented, "read", store.logTimeMs());
      const home = entry && this.#services.namespaces.tree(tx, "read").ownerOf(entry);
      if (home !== undefined) enterNamespace(tx, home);
      authenticator.authenticate(tx, presented, "read", { remoteAddress, nowMs: store.logTimeMs() });
    };
    await runTransaction(store, check, { mode: "read", deadlineMs, signal });
  }

  #begin(route: Route): RequestState {
    const { sent, request, system, namespace } = route;
    return {
      sent,
      request,
      system,
      namespace,
      presented: this.#present(request),
      body: new RequestBody(request.body),
      once: this.#once(route),
      trail: new AuditTrail(this.#services, request),
      writes: request.wrapTtlSeconds !== undefined,
      prepared: undefined,
      stale: false,
      unwrapped: undefined,
      tookEffect: false,
      revision: undefined,
    };
  }

  #once({ sent, system }: Route): OnceOnly | undefined {
    const keepsId = changesState(sent.operation) && system?.declared?.idempotent !== true;
    return keepsId && system?.declared?.run !== "effect" ? this.#services.idempotency.begin(sent) : undefined;
  }

  #present({ token }: Pick<CoreRequest, "token">): Presented | undefined {
    return token === undefined ? undefined : this.#services.tokens.authenticator.present(token);
  }

  async #serve(state: RequestState): Promise<CoreResult> {
    const { clock } = this.#services.dependencies;
    for (let prepares = false; ; ) {
      try {
        if (prepares) state.prepared = { value: await this.#prepare(state) };
        const outcome = await this.#transact(state, false);
        if (outcome.kind === "answer" && outcome.afterCommit === undefined) return outcome.result;
        return await this.#settle(state, outcome);
      } catch (error) {
        prepares = error instanceof RunAgain && error.as === "prepared";
        if (error instanceof RunAgain) {
          state.writes ||= error.as === "write";
        } else if (error instanceof Rerouted) {
          const route = routeTo(this.#systems, state.sent, error.place);
          Object.assign(state, route, { once: this.#once(route), prepared: undefined });
        } else if (error instanceof ApprovalNeeded) {
          await state.trail.written();
          state.approvals = [...(state.approvals ?? []), await error.ask(state.request, this.#services.dependencies)];
        } else if (error instanceof PreparedStaleError && clock.monotonicMs() < state.request.deadlineMs) {
          state.prepared = undefined;
          state.stale = true;
        } else if (state.tookEffect || !(await this.#services.namespaceKeys.recover(error))) throw error;
      }
    }
  }

  /** The steps after the transaction. */
  async #settle(state: RequestState, outcome: Outcome): Promise<CoreResult> {
    await state.trail.written();
    switch (outcome.kind) {
      case "answer":
        await outcome.afterCommit?.(this.#commands(state), state.revision);
        return outcome.result;
      case "effect":
        state.tookEffect ||= changesState(state.request.operation);
        return runEffect(state, outcome, this.#commands(state), this.#services.wrapper);
      case "engine-effect":
        state.tookEffect = true;
        return runEngineEffect(this.#services, state, outcome);
      case "refusal":
        throw outcome.error;
      case "prepared":
        throw new TypeError("only a preparation prepares");
    }
  }

  /** Runs on a state at least as new as the request; the handler gets the result. */
  async #prepare(state: RequestState): Promise<unknown> {
    const outcome = await this.#transact(state, true);
    if (outcome.kind !== "prepared") throw new TypeError("a preparation does nothing else");
    return outcome.value;
  }

  async #transact(state: RequestState, preparing: boolean): Promise<Outcome> {
    const { deadlineMs, signal, operation, path, batch } = state.request;
    const { dependencies, mounts } = this.#services;
    const effect = state.system?.declared?.run === "effect";
    const writing = changesState(operation) && !effect;
    const mode: Mode = !preparing && (writing || state.writes) ? "write" : "read";
    const run = async (tx: Transaction): Promise<Outcome> => {
      try {
        const outcome = await this.#attempt(tx, state, mode, preparing);
        if (tx.dirty) await state.trail.written();
        return outcome;
      } catch (error) {
        throw mode === "read" ? error : withRouteFromState(error);
      }
    };
    if (batch !== undefined) return readSnapshot(batch.snapshot, run);
    const fresh = state.writes || (state.system === undefined && mounts.mostlyReads(state.namespace, path));
    const options = { mode, fresh, deadlineMs, signal };
    const { result, revision } = await runTransaction(dependencies.store, run, options);
    if (revision !== undefined) {
      state.tookEffect = true;
      state.revision = revision;
    }
    return result;
  }

  #attempt(tx: Transaction, state: RequestState, mode: Mode, preparing: boolean): Promise<Outcome> {
    const { target, bearer, nowMs } = this.#identify(tx, state, mode);
    const attempt = (as: Bearer | undefined): Promise<Outcome> =>
      new Attempt(this.#services, tx, state, {
        systems: this.#systems,
        target,
        bearer: as,
        mode,
        nowMs,
        preparing,
      }).run();
    if (bearer === undefined || !bearer.useLimited || preparing) return attempt(bearer);
    // The response commits together with the token use, so rows that are read without a guard must be fresh too.
    if (!state.writes) throw new RunAgain("write");
    return this.#spendingUse(tx, bearer, attempt);
  }

  /** A refusal uses the token too. */
  async #spendingUse(tx: Transaction, bearer: Bearer, attempt: (as: Bearer) => Promise<Outcome>): Promise<Outcome> {
    let outcome: Outcome;
    try {
      outcome = await attempt(afterThisUse(bearer));
    } catch (error) {
      if (!(error instanceof StrongroomError) || error instanceof PreparedStaleError) throw error;
      tx.discardWrites();
      outcome = { kind: "refusal", error };
    }
    spendUse(tx, bearer, this.#services.tokens);
    return outcome;
  }

  /**
   * The target and the token of a request, in the transaction's state. The token is undefined where none is needed.
   * Throws `PermissionDeniedError`.
   */
  #identify(
    tx: Transaction,
    routed: RoutedRequest,
    mode: Mode,
  ): { readonly target: Target | undefined; readonly bearer: Bearer | undefined; readonly nowMs: number } {
    const { dependencies, tokens } = this.#services;
    const nowMs = dependencies.store.logTimeMs();
    const { request, system, presented, trail } = routed;
    enterRoute(this.#services, tx, routed);
    const target = resolveTarget(system, request.path, () => this.#services.mounts.table(tx, "read"));
    trail.mount = this.#mountEntry(tx, target);
    // Without a target, any new mount could have served the path.
    if (trail.mount === undefined) this.#services.mounts.table(tx, mode);
    else this.#services.mounts.guard(tx, trail.mount.uuid);
    if (isLogin(target) && request.operation !== "help") {
      routed.loginMethod = loginMethodOf(target);
      return { target, bearer: undefined, nowMs };
    }
    const { remoteAddress } = request;
    const bearer = tokens.authenticator.authenticate(tx, presented, mode, { remoteAddress, nowMs });
    trail.entry = bearer.entry;
    trail.identity = bearer.identity;
    return { target, bearer, nowMs };
  }

  /** With the mount's current settings, such as the values that are audited in clear text. */
  #mountEntry(tx: Transaction, target: Target | undefined): MountEntry | undefined {
    if (target === undefined) return undefined;
    if (target.kind === "engine") return target.engine.entry;
    if (target.mount.path === IDENTITY_MOUNT.path) return IDENTITY_MOUNT;
    const { system, token } = this.#services.mounts.table(tx, "read");
    return target.mount.path === token.entry.path ? token.entry : system.entry;
  }

  #commands({ namespace, request: { deadlineMs, signal } }: Route): Commands {
    return requestCommands(this.#services.dependencies.store, namespace, { deadlineMs, signal });
  }
}

/**
 * Engines know their own paths, not where they are mounted. "Unsupported path" therefore depends on the mount table,
 * and in a transaction on this node's own state it must be confirmed on a fresh one.
 */
function withRouteFromState(error: unknown): unknown {
  if (!(error instanceof LogicalError) || error.fromState) return error;
  if (error.code !== "unsupported_path" && error.code !== "unsupported_operation") return error;
  return new LogicalError(error.code, error.message, { fromState: true, cause: error });
}
