/** The leader counts these for all links together: their names belong to tenants. */
import type { JobContext } from "@strongroom/logical";
import type { Counter } from "@strongroom/runtime";
import type { Link, Outcome } from "./link-rows.ts";

type Metrics = JobContext["metrics"];

export function linkSyncs(metrics: Metrics, { access, direction }: Link, result: "ok" | "failed"): Counter {
  const labels = { service: access.service, direction, result };
  return metrics.counter("strongroom_link_syncs", "Runs of links to cloud vaults.", labels);
}

export function linkSecrets(metrics: Metrics, { access, direction }: Link, outcome: Outcome): Counter {
  const labels = { service: access.service, direction, outcome };
  return metrics.counter("strongroom_link_secrets", "Secrets that links have examined.", labels);
}
