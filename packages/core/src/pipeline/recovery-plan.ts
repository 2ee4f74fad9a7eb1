/** The plan of a recovery from a snapshot. It is answered at once, and says whether its run would need approval. */
import type { LogicalResponse } from "@strongroom/logical";
import type { SnapshotUse } from "./snapshot-request.ts";

export interface RecoveryPlan {
  readonly needsApproval: boolean;
}

export function isRecoveryPlan(use: SnapshotUse | undefined): boolean {
  return use?.recovers === true && use.mode === "plan";
}

/**
 * Adds the need for approval to the engine's response. Behind a gate, a secret never equals another path of the snapshot,
 * since the client could otherwise test guesses of its value without an approver.
 */
export function answerPlan(
  response: LogicalResponse,
  { needsApproval }: RecoveryPlan,
  { sourcePath }: SnapshotUse,
): LogicalResponse {
  if (!needsApproval || response.kind !== "data") return response;
  const { found } = response.data as { readonly found: string };
  const shown = found === "equal" && sourcePath !== undefined ? "different" : found;
  return { ...response, data: { found: shown, written: false, needs_approval: true } };
}
