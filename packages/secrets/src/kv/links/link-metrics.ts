/** The leader counts these for all links together: their names belong to tenants. */
import type { JobContext } from "@strongroom/logical";
import type { Counter } from "@strongroom/runtime";
import type { Link, Outcome } from "./link-rows.ts";

type Metrics = JobContext["metrics"];

export function linkSyncs(metrics: Metrics, link: Link, result: "ok" | "failed"): Counter {
  return metrics.counter("strongroom_link_syncs", "Runs of links to cloud vaults.", { ...labelsOf(link), result });
}

export function linkSecrets(metrics: Metrics, link: Link, outcome: Outcome): Counter {
  return metrics.counter("strongroom_link_secrets", "Secrets that links have examined.", {
    ...labelsOf(link),
    outcome,
  });
}

function labelsOf({ access, direction }: Link): Readonly<Record<string, string>> {
  return { service: access.service, direction };
}
