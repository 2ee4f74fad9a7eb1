/** A request that a plan asks about. It passes the stages of a request of its own, and changes nothing. */
import { callOf, effectOf, refused } from "@strongroom/logical";
import type { Gate } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { AuditTrail } from "../audit/audit-trail.ts";
import { enterNamespace } from "../common/namespace.ts";
import type { PlannedCall } from "../endpoint/planned-call.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import { innerRequest } from "../request/request.ts";
import { type Admitted, admit, noHandler } from "./admit.ts";
import { identify } from "./identify.ts";
import type { Outcome } from "./outcome.ts";
import { authorize } from "./permit.ts";
import { RequestBody } from "./request-body.ts";
import { type Attempt, changesState, type RequestState } from "./request-state.ts";
import { resolve } from "./resolve.ts";
import { enterRoute, routeTo } from "./route.ts";
import { servedPlace } from "./served-place.ts";

/** The request for the plan. */
interface Plan {
  readonly attempt: Attempt;
  /** The stage that runs a handler. */
  readonly handle: (attempt: Attempt, admitted: Admitted) => Promise<Outcome>;
}

/** Works as `CallPlanner` says. */
export async function planCall(plan: Plan, call: PlannedCall, index: number): Promise<Gate | undefined> {
  const { state: whole, tx } = plan.attempt;
  const part = partOf(plan.attempt, call, index);
  try {
    const gate = await check(plan, part, call);
    part.end = { result: { kind: "empty" } };
    return gate;
  } catch (error) {
    part.end = { error };
    throw error;
  } finally {
    tx.discardWrites();
    enterNamespace(tx, whole.namespace);
  }
}

/** No rate limit counts the request, since that would take from what its run needs. */
function partOf({ services, systems, state: whole, tx }: Attempt, call: PlannedCall, index: number): RequestState {
  const { rehearses: _, ...given } = call;
  const shared = innerRequest(whole.request);
  const sent = { ...shared, ...given, id: `${shared.id}.${index + 1}`, via: shared.path };
  const route = routeTo(systems, sent, servedPlace(services, tx, services.namespaces.tree(tx, "read"), sent));
  const trail = new AuditTrail(services, route.request);
  trail.isPlanned = true;
  const own = { body: new RequestBody(call.body), trail, changes: changesState(call.operation) };
  const part = { ...whole, ...route, ...own, once: undefined, isRehearsal: true };
  whole.parts ??= [];
  whole.parts[index] = part;
  return part;
}

async function check(plan: Plan, state: RequestState, call: PlannedCall): Promise<Gate | undefined> {
  const { services, tx, mode } = plan.attempt;
  enterRoute(services, tx, state);
  const attempt = { ...plan.attempt, state, ...identify(services, tx, state, mode) };
  const resolved = resolve(attempt, call.operation);
  const permit = authorize(attempt, resolved);
  state.trail.isAuthorized = true;
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) throw noHandler(state.request.path);
  if (permit.kind === "gated") {
    state.approval = permit;
    if (admitted.context instanceof SystemContext) admitted.context.approval = permit;
  }
  if (call.rehearses && state.changes && isRehearsable(admitted, permit.kind)) await rehearse(plan, attempt, admitted);
  if (permit.kind !== "gated") return undefined;
  const bearer = present(attempt.bearer, "policies have decided about a token");
  services.gatekeeper.requireHoldable({ bearer, request: state.request, asked: permit.asked });
  return permit.gate;
}

/**
 * True for the handlers that a gate or a batch also runs and then discards. Behind a gate, a client learns only what its
 * request would tell it.
 */
function isRehearsable({ target, asked, context }: Admitted, permit: "gated" | "permitted"): boolean {
  const { route } = callOf(target.match, asked, context);
  const { asksPolicies, rehearses = asksPolicies } = effectOf(route, asked.operation);
  const isBatchable = route.batchable === true || route.batchable === asked.operation;
  return rehearses === true || (isBatchable && permit === "permitted");
}

/** A handler that needs its `prepare` does not run, because that may call other systems. */
async function rehearse({ handle }: Plan, attempt: Attempt, admitted: Admitted): Promise<void> {
  const outcome = await handle(attempt, admitted);
  if (outcome.kind === "refusal") throw outcome.error;
  if (outcome.kind === "answer" && outcome.result.kind === "not-found")
    throw refused(`nothing is at ${attempt.state.request.path}`);
  attempt.tx.requireRoom();
}
