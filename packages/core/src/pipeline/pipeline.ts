/**
 * A request from its route to its response. `attempt.ts` has the stages of its transaction, which may run several
 * times. Around it are the parts that run only once: the rate limit, effects, and the audit of the response.
 */
import { NamespaceSealedError } from "@strongroom/barrier";
import { LogicalError } from "@strongroom/logical";
import { readSnapshot, runTransaction, type Transaction } from "@strongroom/storage";
import { AuditTrail } from "../audit/audit-trail.ts";
import { accountOfToken } from "../budgets/budgets.ts";
import type { Account } from "../budgets/pool.ts";
import { enterNamespace, namespaceOf } from "../common/namespace.ts";
import type { CoreServices } from "../endpoint/services.ts";
import type { SystemBackend } from "../endpoint/system-path.ts";
import { takesPolicy } from "../endpoint/target.ts";
import type { OnceOnly } from "../idempotency/idempotency.ts";
import { PreparedStaleError } from "../request/errors.ts";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import { resultBytes } from "../request/result.ts";
import type { Presented } from "../token/authenticator.ts";
import type { Commands } from "../token/token-revoker.ts";
import type { Mode } from "../token/token-store.ts";
import { runAttempt } from "./attempt.ts";
import { checkWritable } from "./authorize.ts";
import { recordFailure, recordResponse, settle } from "./ending.ts";
import { runEngineEffect } from "./engine-effect.ts";
import { askSecondFactor } from "./handler.ts";
import { identify } from "./identify.ts";
import { LikelyReads } from "./likely-reads.ts";
import type { Outcome, Restart } from "./outcome.ts";
import { checkRate } from "./rate-limit.ts";
import { RequestBody } from "./request-body.ts";
import { requestCommands } from "./request-commands.ts";
import { changesState, pacerOf, type RequestState } from "./request-state.ts";
import { enterRoute, type Route, routeTo } from "./route.ts";
import { runEffect } from "./run-effect.ts";
import { servedPlace } from "./served-place.ts";

/** `login`: the path needs no token. Otherwise the token may write to it, and is charged to this account. */
export type BodyAdmission = "login" | Account;

export class Pipeline {
  readonly #services: CoreServices;
  readonly #systems: readonly SystemBackend[];
  readonly #likelyReads: LikelyReads;

  constructor(services: CoreServices, systems: readonly SystemBackend[]) {
    this.#systems = systems;
    this.#services = services;
    this.#likelyReads = new LikelyReads(services.mounts);
  }

  /** The likely route of a request. Throws `LogicalError` invalid_path. */
  route(request: CoreRequest): Route {
    return routeTo(this.#systems, request, this.#services.namespaces.latest.locate(request));
  }

  /** Serves a request on an unsealed node. Refusals are thrown as `StrongroomError`s. */
  async run(route: Route): Promise<CoreResult> {
    const state = this.#begin(route);
    try {
      checkRate(this.#services, state);
      const result = await this.#serve(state);
      if (result.kind === "data" && result.auth !== undefined) this.#likelyReads.noteLogin(state);
      await recordResponse(state, result);
      const turn = settle(state, "response");
      if (turn !== undefined) await turn;
      return result;
    } catch (error) {
      await settle(state, "failure");
      throw await recordFailure(this.#services, state, error);
    }
  }

  /** Decides without the body, and does not use up the token. Audits refusals. */
  async admitBody(sent: CoreRequest): Promise<BodyAdmission> {
    const { namespaces, dependencies } = this.#services;
    const { deadlineMs, signal } = sent;
    const trail = new AuditTrail(this.#services, sent);
    const admit = (tx: Transaction): BodyAdmission => {
      const route = routeTo(this.#systems, sent, servedPlace(this.#services, tx, namespaces.tree(tx, "read"), sent));
      const { request } = route;
      const routed = { ...route, presented: this.#present(sent), body: new RequestBody(undefined), trail };
      enterRoute(this.#services, tx, routed);
      const { target, bearer } = identify(this.#services, tx, routed, "read");
      if (bearer === undefined) return "login";
      if (takesPolicy(target, request.operation))
        checkWritable(this.#services, tx, { bearer, request, target, mode: "read" });
      return accountOfToken(routed.namespace, bearer.entry);
    };
    try {
      return (await runTransaction(dependencies.store, admit, { mode: "read", deadlineMs, signal })).result;
    } catch (error) {
      if (await this.#services.namespaceKeys.recover(error)) return this.admitBody(sent);
      throw await trail.refusal(error, false);
    }
  }

  /** Returns the token's account, and does not use it up. Throws `PermissionDeniedError` unless it is valid in its own namespace. */
  async checkToken(request: Pick<CoreRequest, "token" | "remoteAddress" | "deadlineMs" | "signal">): Promise<Account> {
    const { store } = this.#services.dependencies;
    const { authenticator } = this.#services.tokens;
    const { remoteAddress, deadlineMs, signal } = request;
    const presented = this.#present(request);
    const check = (tx: Transaction): Account => {
      const entry = presented && authenticator.find(tx, presented, "read", store.logTimeMs());
      const home = entry && this.#services.namespaces.tree(tx, "read").ownerOf(entry);
      if (home !== undefined) enterNamespace(tx, home);
      const bearer = authenticator.authenticate(tx, presented, "read", { remoteAddress, nowMs: store.logTimeMs() });
      return accountOfToken(namespaceOf(tx), bearer.entry);
    };
    return (await runTransaction(store, check, { mode: "read", deadlineMs, signal })).result;
  }

  #begin(route: Route): RequestState {
    const { sent, request, system, namespace } = route;
    const changes = changesState(sent.operation);
    return {
      sent,
      request,
      system,
      namespace,
      presented: this.#present(request),
      body: new RequestBody(request.body),
      changes,
      once: changes ? this.#once(route) : undefined,
      meter: undefined,
      trail: new AuditTrail(this.#services, request),
      writes: request.wrapTtlSeconds !== undefined || request.approved !== undefined,
      prepared: undefined,
      stale: false,
      unwrapped: undefined,
      answered: undefined,
      tookEffect: false,
      readIndex: undefined,
      revision: undefined,
    };
  }

  #once({ sent, system }: Route): OnceOnly | undefined {
    const keepsId = system?.declared?.idempotent !== true && system?.declared?.run !== "effect";
    return keepsId ? this.#services.idempotency.begin(sent) : undefined;
  }

  #present({ token }: Pick<CoreRequest, "token">): Presented | undefined {
    return token === undefined ? undefined : this.#services.tokens.authenticator.present(token);
  }

  /** Runs attempts until one answers. The `switch` has every way in which a request starts again. */
  async #serve(state: RequestState): Promise<CoreResult> {
    const { dependencies, namespaceKeys } = this.#services;
    let freshFrom: number | undefined;
    for (let preparing = false; ; ) {
      let end: Outcome;
      try {
        end = await this.#transact(state, preparing, freshFrom);
        if (end.kind === "answer" && end.afterCommit === undefined) return end.result;
        if (end.kind !== "restart") {
          const result = await this.#afterTransaction(state, end);
          if (state.system?.declared?.batch === "reads") state.meter?.noteResult(resultBytes(result));
          else state.meter?.holdResult(resultBytes(result), state.tookEffect);
          return result;
        }
      } catch (error) {
        // Any read of a row can find its key missing, so this is the one need that no stage returns.
        if (!(error instanceof NamespaceSealedError)) throw error;
        end = { kind: "restart", reason: "needs-key", error };
      }
      preparing = false;
      switch (end.reason) {
        case "moved": {
          const route = routeTo(this.#systems, state.sent, end.place);
          Object.assign(state, route, { once: state.changes ? this.#once(route) : undefined, prepared: undefined });
          break;
        }
        case "must-write":
          state.writes = true;
          break;
        case "must-prepare":
          preparing = true;
          break;
        case "prepared":
          state.prepared = { value: end.value };
          break;
        case "preparation-stale":
          if (dependencies.clock.monotonicMs() >= state.request.deadlineMs) throw new PreparedStaleError();
          state.prepared = undefined;
          state.stale = true;
          break;
        case "rehearsed":
          state.isRehearsal = false;
          break;
        case "needs-second-factor":
          await askSecondFactor(this.#services, state, end.question);
          break;
        case "needs-existence":
          state.prepared = { value: await end.ask() };
          freshFrom = state.readIndex;
          break;
        case "needs-key":
          if (state.tookEffect || !(await namespaceKeys.recover(end.error))) throw end.error;
          break;
      }
    }
  }

  async #transact(state: RequestState, preparing: boolean, freshFrom: number | undefined): Promise<Outcome> {
    const { deadlineMs, signal, batch } = state.request;
    const [services, systems] = [this.#services, this.#systems];
    const effect = state.system?.declared?.run === "effect";
    const writing = state.changes && !effect;
    const mode: Mode = !preparing && (writing || state.writes) ? "write" : "read";
    const run = async (tx: Transaction): Promise<Outcome> => {
      try {
        const outcome = await runAttempt({ services, systems, state, tx, mode, preparing });
        if (outcome.kind !== "restart") {
          if (tx.dirty) await state.trail.written();
        } else if (outcome.fromState) tx.discardWrites();
        else tx.abandon();
        return outcome;
      } catch (error) {
        throw mode === "read" ? error : withRouteFromState(error);
      }
    };
    if (batch !== undefined) return readSnapshot(batch.snapshot, run);
    const fresh = state.writes || (mode === "write" && this.#likelyReads.includes(state));
    // `identify` finds out whether the route has opted in. System endpoints also read this node's state, as a watch does.
    const byReadSet = state.system === undefined && state.request.operation === "read" && !preparing;
    const options = { mode, fresh, byReadSet, sharesCommit: true, readIndex: freshFrom, deadlineMs, signal };
    const { result, revision, readIndex } = await runTransaction(services.dependencies.store, run, options);
    state.readIndex = readIndex ?? revision?.index;
    if (revision !== undefined) {
      state.tookEffect = true;
      state.revision = revision;
    }
    return result;
  }

  /** Runs the steps after the transaction. */
  async #afterTransaction(state: RequestState, outcome: Exclude<Outcome, Restart>): Promise<CoreResult> {
    await state.trail.written();
    switch (outcome.kind) {
      case "answer": {
        state.trail.isCommitted = state.changes;
        const warnings: string[] = [];
        await outcome.afterCommit?.(this.#commands(state), state.revision, (texts) => warnings.push(...texts));
        return withLateWarnings(outcome.result, warnings);
      }
      case "effect":
        state.tookEffect ||= state.changes;
        return runEffect(state, outcome, this.#commands(state), this.#services.wrapper);
      case "engine-effect":
        state.tookEffect = true;
        return runEngineEffect(this.#services, state, outcome);
      case "plugin":
        return outcome.run();
      case "forward": {
        const result = await this.#services.handle(outcome.request);
        state.tookEffect = true;
        return result;
      }
      case "refusal":
        throw outcome.error;
    }
  }

  #commands(state: RequestState): Commands {
    const { deadlineMs, signal } = state.request;
    return requestCommands(this.#services.dependencies.store, state.namespace, {
      deadlineMs,
      signal,
      pacer: pacerOf(state),
    });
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

/** A response without content needs a body for its warnings. Only the server's own endpoints work after their commit. */
function withLateWarnings(result: CoreResult, warnings: readonly string[]): CoreResult {
  if (warnings.length === 0) return result;
  if (result.kind === "empty") return { kind: "data", status: 200, data: null, mountType: "system", warnings };
  return result.kind === "data" ? { ...result, warnings: [...(result.warnings ?? []), ...warnings] } : result;
}
