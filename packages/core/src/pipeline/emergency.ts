/** Records the writes that pass protections in an emergency, and tells their approvers in the same command (ADR 139). */
import { present } from "@strongroom/runtime";
import type { Emergency } from "./emergency-claim.ts";
import type { Outcome } from "./outcome.ts";
import type { Attempt, RequestState } from "./request-state.ts";

/** Call it before the write is audited. */
export function noteEmergency({ trail, request, emergencies }: RequestState, emergency: Emergency): void {
  trail.justification = { approvedBy: [], reason: emergency.reason, isEmergency: true };
  const pass = { ...emergency, operation: request.operation, path: request.path };
  present(emergencies, "the request claims an emergency").push(pass);
}

/** Runs a request that claims an emergency. The writes of a batch share its list of passes. */
export async function inEmergency(attempt: Attempt, serve: (attempt: Attempt) => Promise<Outcome>): Promise<Outcome> {
  const { services, state, tx, nowMs, bearer } = attempt;
  state.emergencies ??= [];
  state.emergencies.length = 0;
  const outcome = await serve(attempt);
  const hasRun = outcome.kind === "effect" || (outcome.kind === "answer" && outcome.result.kind !== "not-found");
  if (!hasRun || tx.readOnly || bearer === undefined || state.emergencies.length === 0) return outcome;
  services.dependencies.barrier.answeredList(tx);
  services.gatekeeper.reportEmergency({ services, tx, nowMs, bearer }, state.request.id, state.emergencies);
  return outcome;
}
