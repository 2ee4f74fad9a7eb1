import type { Counter, Gauge, Metrics } from "@strongroom/runtime";
import type { BudgetScope } from "./budget-error.ts";
import type { Resource } from "./limits.ts";

export function budgetLimit(metrics: Metrics, resource: Resource): Gauge {
  return metrics.gauge("strongroom_budget_limit", "The limit of a resource that clients share.", { resource });
}

export function budgetUsed(metrics: Metrics, resource: Resource): Gauge {
  return metrics.gauge("strongroom_budget_used", "The amount of a shared resource that is in use.", { resource });
}

export function budgetRefusals(metrics: Metrics, resource: Resource, scope: BudgetScope): Counter {
  const help = "Draws on a shared resource that were refused, by the account that had no room.";
  return metrics.counter("strongroom_budget_refusals_total", help, { resource, scope });
}

export function budgetWaits(metrics: Metrics): Counter {
  return metrics.counter("strongroom_budget_waits_total", "Times that work waited for its tenant's turn on the CPU.");
}
