/**
 * `sys/share-plan` and `sys/protection-plan` run a write of a share or a protection, and discard it. They have paths of their own,
 * because a server without them would ignore a field, and write.
 */
import type { SystemContext } from "@strongroom/core/endpoint";
import { denied } from "@strongroom/logical";
import type { ReviewServices } from "../access/review.ts";

export const ENDS = { type: "bool", description: "Check a delete in place of a write.", default: false } as const;
export const PLAN = { effect: "none", access: "authenticated" } as const;
export const ANSWER =
  'It needs no rule of its own. "refusal" has the error that the request would get now, apart from gates and limits on its parameters.';

/**
 * Applies the rule of the planned request, with its sudo. Returns false behind a gate, where the client is to learn nothing before
 * an approval. Throws `LogicalError`.
 */
export function passesRule(
  { policies }: ReviewServices,
  context: SystemContext,
  path: string,
  { ends }: { readonly ends: boolean },
): boolean {
  const operation = ends ? "delete" : "update";
  const { outcome, reason, sudo } = policies
    .aclOf(context.transaction, context.token, "write")
    .check({ path, operation });
  if (reason.type === "approval") return false;
  if (outcome === "denied") throw denied(`this token may not ${ends ? "delete" : "write"} ${path}`);
  if (sudo) context.grantSudo();
  return true;
}
