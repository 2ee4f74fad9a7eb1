import type { Counter, Gauge, Metrics } from "@strongroom/runtime";
import type { BudgetScope } from "./budget-error.ts";
import type { Resource } from "./limits.ts";

export function budgetLimit(metrics: Metrics, resource: Resource): Gauge {
  return metrics.gauge("strongroom_budget_limit", "The limit of a resource that clients share.", { resource });
}

export function budgetUsed(metrics: Metrics, resource: Resource): Gauge {
  return metrics.gauge(
    "strongroom_budget_used",
    "The use of a shared resource by all workers: responses, streams, jobs, audit, passwords or searches. For audit it is the last second with a request.",
    { resource },
  );
}

export function budgetRefusals(metrics: Metrics, resource: Resource, scope: BudgetScope): Counter {
  const help =
    "Requests, streams and jobs that were refused because a share was used: that of a request, client, namespace or worker.";
  return metrics.counter("strongroom_budget_refusals_total", help, { resource, scope });
}

export function budgetWaits(metrics: Metrics): Counter {
  return metrics.counter("strongroom_budget_waits_total", "Times that work waited for its tenant's turn on the CPU.");
}

export function budgetOverruns(metrics: Metrics): Counter {
  const help = "Times that a request or job read more than 2,500 rows or 8 MB without a pause for other tenants.";
  return metrics.counter("strongroom_budget_overruns_total", help);
}
