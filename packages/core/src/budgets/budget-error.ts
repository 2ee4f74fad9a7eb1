/** The refusals of the ledger. Each names the limit and its setting. */
import { LogicalError } from "@strongroom/logical";
import { RESOURCES, type Resource } from "./limits.ts";

/** The account that has no room. `request`: the amount would not fit even into an idle worker. */
export type BudgetScope = "request" | "client" | "namespace" | "worker";

const REASONS = {
  client: "this client has used its share of",
  namespace: "this namespace has used its share of",
  worker: "the clients of this node have used up",
} as const;

/** Has the status 429, or 413 if another try cannot succeed. */
export class BudgetError extends LogicalError {
  readonly resource: Resource;
  readonly scope: BudgetScope;

  constructor(resource: Resource, scope: BudgetScope) {
    const { noun, key } = RESOURCES[resource];
    super(
      scope === "request" ? "value_too_large" : "overloaded",
      scope === "request"
        ? `this needs more ${noun} than one client may use (limits.${key}); ask for less at a time`
        : `${REASONS[scope]} the ${noun} (limits.${key}); try again later or on another node`,
    );
    this.resource = resource;
    this.scope = scope;
  }
}

export function deadlinePassed(): LogicalError {
  return new LogicalError(
    "overloaded",
    "the request did not get enough CPU time before its deadline (max_request_duration); ask for less at a time",
  );
}
