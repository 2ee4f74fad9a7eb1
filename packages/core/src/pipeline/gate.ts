/** The stage for a request that a gate on its path or on its effect has stopped (ADR 65). */
import { type Call, callOf, effectOf, type LogicalError } from "@strongroom/logical";
import type { Gate } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import type { Requester } from "../endpoint/gatekeeper.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import type { Target } from "../endpoint/target.ts";
import { approvalRequired } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import { type Admitted, admit, noHandler } from "./admit.ts";
import { grant } from "./answer.ts";
import { callHandler, prepare, unmetNeed } from "./handler.ts";
import { originOf } from "./origin.ts";
import { MUST_WRITE, type Outcome } from "./outcome.ts";
import type { Gated } from "./permit.ts";
import type { Attempt } from "./request-state.ts";
import type { Resolved } from "./resolve.ts";

/** With the value `refuse`, the client wants an error in place of a held request. */
const GATE_HEADER = "strongroom-gate";

/**
 * Holds a new request if its client can wait. Returns undefined for an approved one that passes. Throws
 * `PermissionDeniedError` for any other.
 */
export function atGate(attempt: Attempt, resolved: Resolved, permit: Gated): Outcome | Promise<Outcome> | undefined {
  const { services, state, tx, mode } = attempt;
  const { request, once } = state;
  const { gate, asked } = permit;
  if (request.approved === undefined) requireMayWait(request, gate);
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) throw noHandler(request.path);
  const origin = () => originOf(attempt);
  const gated = { ...requesterOf(attempt), gate, request, target: admitted.target, asked, origin };
  state.approval = permit;
  if (admitted.context instanceof SystemContext) admitted.context.approval = permit;
  if (request.approved !== undefined) return ending(attempt, services.gatekeeper.pass(gated, request.approved));
  state.trail.setHeld(true);
  if (attempt.preparing) return prepare(attempt, admitted);
  if (mode === "read") return MUST_WRITE;
  state.trail.request(services.auditTable.settings(tx));
  const stored = once?.stored(tx);
  if (stored !== undefined) return { kind: "answer", result: stored };
  // Throws for an unknown path or operation and for an invalid field, which no approval would help.
  const call = callOf(admitted.target.match, asked, admitted.context);
  const { asksPolicies, rehearses = asksPolicies } = effectOf(call.route, asked.operation);
  if (rehearses && state.isRehearsal !== false) return rehearse(attempt, admitted, call);
  return services.gatekeeper.hold(gated).then((held) => {
    once?.store(tx, held.result);
    return { kind: "answer", ...held };
  });
}

/** Throws `PermissionDeniedError` unless the client can take a wrapping token in place of its response. */
export function requireMayWait({ mayWait, batch, header }: CoreRequest, gate: Gate): void {
  if (!mayWait || batch || header?.(GATE_HEADER).includes("refuse")) throw approvalRequired(gate);
}

/** Runs the handler as if the request were approved, so that no approver is asked for what it would refuse. */
async function rehearse(attempt: Attempt, admitted: Admitted, call: Call): Promise<Outcome> {
  const need = unmetNeed(attempt, call);
  if (need !== undefined) return need;
  attempt.state.isRehearsal = true;
  const response = await callHandler(attempt, admitted, call);
  if (response.kind !== "not-found") return { kind: "restart", reason: "rehearsed" };
  attempt.tx.discardWrites();
  return grant(attempt, admitted, response);
}

/** Refuses an approved write that would now do something else. */
export async function refuseChanged(attempt: Attempt, target: Target, id: string): Promise<Outcome | undefined> {
  const run = { ...requesterOf(attempt), request: attempt.state.request, target };
  return ending(attempt, await attempt.services.gatekeeper.requireUnchanged(run, id));
}

/** Commits the end of a request together with its refusal. */
function ending({ services, state, tx }: Attempt, error: LogicalError | undefined): Outcome | undefined {
  if (error === undefined) return undefined;
  state.trail.request(services.auditTable.settings(tx));
  return { kind: "refusal", error };
}

/** Ends an approved request in the command that runs it. Of two concurrent runs, one therefore commits. */
export function finishApproved(attempt: Attempt, id: string, outcome: Outcome): Outcome {
  if (outcome.kind === "restart" || outcome.kind === "refusal") return outcome;
  attempt.services.dependencies.barrier.answeredList(attempt.tx);
  attempt.services.gatekeeper.finish(requesterOf(attempt), id);
  return outcome;
}

function requesterOf({ services, tx, nowMs, bearer }: Attempt): Requester<CoreServices> {
  return { services, tx, nowMs, bearer: present(bearer, "policies have decided about a token") };
}
