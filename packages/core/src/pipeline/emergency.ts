/** Lets a client with sudo pass protections by giving a reason, and tells their approvers in the same command (ADR 139). */
import { invalid } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import type { EmergencyPass } from "../endpoint/gatekeeper.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import type { MetProtection } from "../shares/protections.ts";
import type { Authorization } from "./authorize.ts";
import { headerText, MAX_REASON_LENGTH } from "./justification.ts";
import type { Outcome } from "./outcome.ts";
import type { Attempt, RequestState } from "./request-state.ts";

const EMERGENCY_HEADER = "strongroom-emergency";

/** The protections that a write passes without their approvers. */
export type Emergency = Pick<EmergencyPass, "reason" | "protections">;

export function claimsEmergency({ header }: CoreRequest): boolean {
  return header !== undefined && header(EMERGENCY_HEADER).length > 0;
}

/** Throws `PermissionDeniedError` without sudo on each change, and `LogicalError` for an unusable reason. */
export function emergencyOf(
  request: CoreRequest,
  { acl, sudo, query }: Authorization,
  protections: readonly MetProtection[],
): Emergency {
  const reason = headerText(request, EMERGENCY_HEADER).trim().toWellFormed();
  if (reason === "" || reason.length > MAX_REASON_LENGTH)
    throw invalid(`an emergency needs a reason of at most ${MAX_REASON_LENGTH} characters`);
  for (const { by } of acl.root ? [] : protections) {
    if (by === undefined ? sudo : by.some(({ path }) => acl.capabilities(path).includes("sudo"))) continue;
    const path = JSON.stringify(by?.[0]?.path ?? query.path);
    throw new PermissionDeniedError(
      `permission denied: passing a protection in an emergency needs sudo on ${path}`,
      true,
      "protected_folder",
    );
  }
  return { reason, protections };
}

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
