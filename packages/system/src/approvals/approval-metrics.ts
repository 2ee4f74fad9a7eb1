/** The metric of held requests. */
import type { AfterCommit, CoreServices } from "@strongroom/core/endpoint";

type ApprovalStep = "request" | "approval" | "refusal" | "withdrawal";

/** Counts the step once its transaction has committed, since a transaction may run several times. */
export function counted({ dependencies }: Pick<CoreServices, "dependencies">, step: ApprovalStep): AfterCommit {
  const help = "Steps of approvals that this node has served: request, approval, refusal or withdrawal.";
  return async () => dependencies.metrics.counter("strongroom_approval_steps_total", help, { step }).add();
}
