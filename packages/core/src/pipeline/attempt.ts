/**
 * One run of a request's transaction, as a line of stages:
 *
 *     route → identify → budget → resolve → authorize → gate → audit → admit → handler → grant → wrap → token use
 *
 * A stage refuses the request by throwing. Every other end is an `Outcome`.
 */
import { callOf, effectOf, type Operation } from "@strongroom/logical";
import { NEXT_STAGE, StrongroomError } from "@strongroom/runtime";
import { accountIn, accountOfToken } from "../budgets/budgets.ts";
import { Meter } from "../budgets/meter.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import { isPlugin } from "../endpoint/target.ts";
import { resultBytes } from "../request/result.ts";
import type { Bearer } from "../token/authenticator.ts";
import { afterThisUse, spendUse } from "../token/token-use.ts";
import { watchAdministrators } from "./administrator-guard.ts";
import { type Admitted, admit, noHandler } from "./admit.ts";
import { grant, wrap } from "./answer.ts";
import { approvedCall } from "./approved-call.ts";
import { BatchOfWrites } from "./batch-writes.ts";
import { inEmergency, noteEmergency } from "./emergency.ts";
import { claimsEmergency } from "./emergency-claim.ts";
import { unfilterable } from "./filtered-list.ts";
import { atGate, finishApproved, refuseChanged } from "./gate.ts";
import { callHandler, help, prepare, unmetNeed } from "./handler.ts";
import { identify } from "./identify.ts";
import { justificationOf } from "./justification.ts";
import { mendGap } from "./mend-gap.ts";
import { originOf } from "./origin.ts";
import { type Answer, MUST_WRITE, type Outcome } from "./outcome.ts";
import { authorize } from "./permit.ts";
import { planCall } from "./planned-call.ts";
import { beginPluginCall } from "./plugin-call.ts";
import { askExistence, helpOfPlugin } from "./plugin-request.ts";
import { watchRehearsal } from "./rehearsal-write.ts";
import type { Attempt, RequestState, Run } from "./request-state.ts";
import { resolve } from "./resolve.ts";
import { resolvedRequest } from "./resolved-request.ts";
import { watchRoleDeletion } from "./role-deletion.ts";
import { enterRoute } from "./route.ts";
import { changeRecorder } from "./timed-change.ts";
import { watchDeletion } from "./trash-deletion.ts";

export function runAttempt({ services, systems, state, tx, mode, preparing }: Run): Outcome | Promise<Outcome> {
  if (state.parts !== undefined) for (const part of state.parts) part.end = undefined;
  const place = enterRoute(services, tx, state);
  if (place !== undefined) return { kind: "restart", reason: "moved", place };
  const { target, bearer, nowMs } = identify(services, tx, state, mode);
  const { namespace, request } = state;
  const isFirst = state.meter === undefined;
  state.meter ??= new Meter(
    services.budgets,
    bearer === undefined ? accountIn(namespace, request.remoteAddress) : accountOfToken(namespace, bearer.entry),
    request,
  );
  tx.pacer = state.meter.pacer;
  const attempt = { services, systems, state, tx, mode, preparing, target, bearer, nowMs, meter: state.meter };
  const turn = isFirst ? state.meter.begin() : undefined;
  return turn === undefined ? begin(attempt) : turn.then(() => begin(attempt));
}

function begin(attempt: Attempt): Outcome | Promise<Outcome> {
  const { state, bearer, preparing } = attempt;
  const { approved } = state.request;
  const plain = state.changes && claimsEmergency(state.request) ? (at: Attempt) => inEmergency(at, start) : start;
  const run = approved === undefined ? plain : async (at: Attempt) => finishApproved(at, approved, await start(at));
  if (bearer === undefined || !bearer.useLimited || preparing) return run(attempt);
  if (attempt.target?.kind === "system" && attempt.target.declared?.sparesUses && isPlain(state.request))
    return run(attempt);
  // The response commits together with the token use, so rows that are read without a guard must be fresh too.
  return state.writes ? serveAndSpendUse(attempt, bearer, run) : MUST_WRITE;
}

/** False if the pipeline itself would store something for the request. */
function isPlain({ wrapTtlSeconds, idempotencyKey }: RequestState["request"]): boolean {
  return wrapTtlSeconds === undefined && idempotencyKey === undefined;
}

/** Help needs no policy. A write to a plugin first asks it whether the object exists. */
function start(attempt: Attempt): Promise<Outcome> {
  const { state, target } = attempt;
  const { operation } = state.request;
  if (operation === "help")
    return Promise.try(() => (isPlugin(target) ? helpOfPlugin(attempt, target) : help(attempt)));
  if (operation === "update" && isPlugin(target) && state.prepared === undefined)
    return Promise.try(askExistence, attempt, target);
  return serve(attempt, operation);
}

async function serve(attempt: Attempt, operation: Operation): Promise<Outcome> {
  const { services, state, tx } = attempt;
  state.trail.justification = justificationOf(attempt);
  await NEXT_STAGE;
  const resolved = resolve(attempt, operation);
  await NEXT_STAGE;
  const permit = authorize(attempt, resolved);
  if (permit.kind === "gated") {
    const held = atGate(attempt, resolved, permit);
    if (held !== undefined) return held;
  } else if (state.approval !== undefined) {
    // An earlier attempt saw other policies.
    Object.assign(state, { approval: undefined, isRehearsal: false });
    state.trail.setHeld(false);
  }
  if (permit.kind === "permitted" && permit.emergency) noteEmergency(state, permit.emergency);
  await NEXT_STAGE;
  state.trail.request(services.auditTable.settings(tx));
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) return answerWithoutHandler(attempt);
  const { target, asked, context } = admitted;
  const refusal = state.request.approved && (await refuseChanged(attempt, target, state.request.approved));
  if (refusal) return refusal;
  if (target.kind === "system" && target.declared?.run === "effect") {
    if (admitted.showsKey !== undefined) throw unfilterable();
    const origin = state.request.wrapTtlSeconds === undefined ? undefined : originOf(attempt);
    if (target.match && effectOf(target.match.route, asked.operation).class === "credential") {
      const derived = originOf(attempt);
      SystemContext.of(context).origin = () => derived;
    }
    if (state.changes && watchRehearsal(attempt, admitted) === "must-write") return MUST_WRITE;
    const record = changeRecorder(attempt, admitted);
    return { kind: "effect", target, asked, context: SystemContext.of(context), origin, record };
  }
  if (target.kind === "system" && target.declared?.batch === "writes") {
    const own = SystemContext.of(context);
    own.batchOf = (writes, author) => new BatchOfWrites(attempt, writes, author);
    own.approvedCall = (call, author) => approvedCall({ attempt, context: own, handle }, call, author);
    own.planCall = (call, index) => planCall({ attempt, handle }, call, index);
  }
  if (attempt.preparing) return prepare(attempt, admitted);
  await NEXT_STAGE;
  return await handle(attempt, admitted);
}

/** Runs the handler and what follows from its response, unless an idempotency key shows that it has run before. */
async function handle(attempt: Attempt, admitted: Admitted): Promise<Outcome> {
  const { state, tx, meter } = attempt;
  const { target, asked, context } = admitted;
  const resolved = state.once && resolvedRequest(state, target);
  const stored = state.once?.stored(tx, resolved);
  if (stored !== undefined) return { kind: "answer", result: stored };
  const call = callOf(target.match, asked, admitted.context);
  const need = unmetNeed(attempt, call);
  if (need !== undefined) return need;
  const watching = state.changes ? watchAdministrators(attempt, admitted, call) : undefined;
  const checkAdministrators = watching && (await watching);
  await NEXT_STAGE;
  const turn = meter.pacer.startStage("handler");
  if (turn !== undefined) await turn;
  const record = changeRecorder(attempt, admitted);
  const endLogins = asked.operation === "delete" ? watchRoleDeletion(attempt, admitted) : undefined;
  const deletion = state.changes ? watchDeletion(attempt, admitted) : undefined;
  let response: ReturnType<typeof callHandler>;
  try {
    state.request.batch?.requireRoom();
    response = callHandler(attempt, deletion?.admitted ?? admitted, call);
  } finally {
    meter.pacer.endStage();
  }
  const handled = response instanceof Promise ? await meter.pacer.timed(() => response) : response;
  if (checkAdministrators !== undefined) await checkAdministrators();
  endLogins?.();
  deletion?.finish(handled);
  const outcome = isPlugin(target) ? beginPluginCall(attempt, admitted, target) : grant(attempt, admitted, handled);
  if (attempt.mode === "write") {
    record?.(tx, handled);
    mendGap(attempt, admitted, handled);
    if (tx.dirty) watchRehearsal(attempt, admitted);
  }
  if (outcome.kind !== "answer") return outcome;
  if (context instanceof SystemContext && context.forwarded) return { kind: "forward", request: context.forwarded };
  // A refusal would spend a use of a limited token.
  meter.holdResult(resultBytes(outcome.result), attempt.bearer?.useLimited === true);
  const wraps = state.request.wrapTtlSeconds !== undefined && !state.runsInApproval;
  const result = wraps ? wrap(attempt, outcome.result) : outcome.result;
  state.once?.store(tx, result, resolved);
  return { kind: "answer", result, afterCommit: context instanceof SystemContext ? context.afterCommit : undefined };
}

/** A refusal uses the token too. */
async function serveAndSpendUse(attempt: Attempt, bearer: Bearer, run: typeof start): Promise<Outcome> {
  const { services, tx } = attempt;
  let outcome: Outcome;
  try {
    outcome = await run({ ...attempt, bearer: afterThisUse(bearer) });
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    tx.discardWrites();
    outcome = { kind: "refusal", error };
  }
  if (outcome.kind !== "restart") spendUse(tx, bearer, services.tokens);
  return outcome;
}

/** A repeated write gets its stored response even if its mount is gone. Throws `LogicalError` otherwise. */
function answerWithoutHandler({ state, tx }: Attempt): Answer {
  const result = state.once?.stored(tx);
  if (result === undefined) throw noHandler(state.request.path);
  return { kind: "answer", result };
}
