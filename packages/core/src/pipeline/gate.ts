/** The stage for a request that a rule with `control_group` has stopped (ADR 65). */
import { present } from "@strongroom/runtime";
import type { Requester } from "../endpoint/gatekeeper.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { approvalRequired } from "../request/errors.ts";
import { admit, noHandler } from "./admit.ts";
import { MUST_WRITE, type Outcome } from "./outcome.ts";
import type { Gated } from "./permit.ts";
import type { Attempt } from "./request-state.ts";
import type { Resolved } from "./resolve.ts";

/** With the value `refuse`, the client wants an error in place of a held request. */
const GATE_HEADER = "strongroom-gate";

/**
 * Holds a new request if its client can wait. Returns undefined for an approved one, which passes. Throws
 * `PermissionDeniedError` for any other.
 */
export function atGate(attempt: Attempt, resolved: Resolved, permit: Gated): Outcome | undefined {
  const { services, state, tx, mode } = attempt;
  const { request, once } = state;
  const { gate, asked } = permit;
  const mayWait = request.mayWait && !request.batch && !request.header?.(GATE_HEADER).includes("refuse");
  if (request.approved === undefined && !mayWait) throw approvalRequired(gate);
  const admitted = admit(attempt, resolved, permit);
  if (admitted === undefined) throw noHandler(request.path);
  const gated = { ...requesterOf(attempt), gate, request, target: admitted.target, asked };
  if (request.approved !== undefined) {
    services.gatekeeper.pass(gated, request.approved);
    return undefined;
  }
  if (mode === "read") return MUST_WRITE;
  state.trail.request(services.auditTable.settings(tx), true);
  const stored = once?.stored(tx);
  if (stored !== undefined) return { kind: "answer", result: stored };
  const held = services.gatekeeper.hold(gated);
  once?.store(tx, held.result);
  return { kind: "answer", ...held };
}

/** Ends an approved request in the command that runs it. Of two concurrent runs, one therefore commits. */
export function finishApproved(attempt: Attempt, id: string, outcome: Outcome): Outcome {
  if (outcome.kind === "restart" || outcome.kind === "refusal") return outcome;
  attempt.services.dependencies.barrier.answeredList(attempt.tx);
  attempt.services.gatekeeper.finish(requesterOf(attempt), id);
  return outcome;
}

export function requesterOf({ services, tx, nowMs, bearer }: Attempt): Requester<CoreServices> {
  return { services, tx, nowMs, bearer: present(bearer, "policies have decided about a token") };
}
