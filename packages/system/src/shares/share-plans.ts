/**
 * `sys/share-plan` and `sys/protection-plan` run a write of a share or a protection, and discard it. They have paths of their own,
 * because a server without them would ignore a field, and write.
 */
import type { SystemContext } from "@strongroom/core/endpoint";
import { lacksRule } from "@strongroom/core/pipeline";
import { denied, type FieldSchemas, type JsonObject } from "@strongroom/logical";
import type { ReviewServices } from "../access/review.ts";

export const ENDS = { type: "bool", description: "Check a delete in place of a write.", default: false } as const;
export const PLAN = { effect: "none", access: "authenticated" } as const;
export const ANSWER =
  'It needs no rule of its own. "refusal" has the error that the request would get now, apart from gates.';

interface PlannedRequest {
  readonly path: string;
  /** The fields of its route. */
  readonly fields: FieldSchemas;
  readonly ends: boolean;
  readonly body: JsonObject | undefined;
  /** Only a deny, a gate or a limit on parameters stops it. */
  readonly needsNoRule?: true;
}

/**
 * Applies the rule of the planned request, with its sudo and its limits on parameters. Returns false behind a gate, where the client
 * is to learn nothing more before an approval. Throws `LogicalError`.
 */
export function passesRule(
  { policies }: ReviewServices,
  context: SystemContext,
  { path, fields, ends, body, needsNoRule }: PlannedRequest,
): boolean {
  const acl = policies.aclOf(context.transaction, context.token, "write");
  const query = { path, operation: ends ? "delete" : "update", route: { fields } } as const;
  const decision = acl.checkParameters({ ...query, pastGates: true }, ends ? undefined : body);
  if (needsNoRule && lacksRule(decision)) return true;
  const { outcome, reason, sudo } = decision;
  if (outcome !== "allowed") {
    const limit = "parameter" in reason ? `, because its policies restrict the parameter ${reason.parameter}` : "";
    throw denied(`this token may not ${ends ? "delete" : "write"} ${path}${limit}`);
  }
  if (acl.check(query).reason.type === "approval") return false;
  if (sudo) context.grantSudo();
  return true;
}
