/** `sys/metrics`: the metrics of all threads of this node, as JSON or in the Prometheus text format. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { CoreRequest } from "@strongroom/core/request";
import { invalidField } from "@strongroom/logical";
import { conditionMetrics, metricsSummary, metricsText } from "@strongroom/runtime";
import type { ConditionList } from "../conditions/condition-list.ts";

/** These metrics say what `sys/health` tells every client. */
const PUBLIC_METRICS: ReadonlySet<string> = new Set([
  "vault_core_unsealed",
  "vault_core_active",
  "vault_audit_devices_failing",
  "strongroom_raft_has_leader",
  "strongroom_disk_low",
  "strongroom_scrub_failed",
]);

export function metricsPath(services: Pick<CoreServices, "dependencies">, conditions: ConditionList): SystemPath {
  const { allMetrics, clock } = services.dependencies;
  return defineSystemPath({
    pattern: "metrics",
    access: "policy",
    run: "effect",
    reply: "text",
    fields: { format: { type: "string", description: 'Empty for JSON, or "prometheus".', default: "" } },
    publicPart: {
      async read(request) {
        if (request.token === undefined || readFormat(request) !== "prometheus") return undefined;
        const threads = await conditions.threads();
        const families = threads.flatMap((each) => each.families).filter(({ name }) => PUBLIC_METRICS.has(name));
        const text = metricsText([{ families }, conditionMetrics(await conditions.publicStates(threads))]);
        return { kind: "data", data: { text } };
      },
    },
    operations: {
      read: {
        summary: "Show the metrics of this node.",
        async handler({ request }) {
          const format = readFormat(request);
          const threads = await allMetrics();
          const snapshots = [...threads, conditionMetrics(await conditions.allStates(threads))];
          if (format === "prometheus") return { kind: "data", data: { text: metricsText(snapshots) } };
          return { kind: "data", data: { ...metricsSummary(snapshots, clock.wallMs()) } };
        },
      },
    },
    synopsis: "The metrics of this node.",
    description:
      "Vault's JSON, with values since the start of the process; the Prometheus text format 0.0.4 with format=prometheus, and for " +
      "clients whose Accept header names a Prometheus format. A node that cannot check the token, because it is sealed or has no " +
      "leader, gives such a client only its conditions and the metrics that sys/health shows too.",
  });
}

/** Accept headers of Prometheus and compatible scrapers. */
const PROMETHEUS_ACCEPTS = /application\/openmetrics-text|text\/plain\s*;\s*version=/i;

function readFormat({ query, header }: Pick<CoreRequest, "query" | "header">): "json" | "prometheus" {
  const format = query.get("format")?.at(-1) ?? "";
  if (format === "prometheus") return "prometheus";
  if (format !== "") throw invalidField(`metric response format ${JSON.stringify(format)} unknown`);
  return header?.("accept").some((value) => PROMETHEUS_ACCEPTS.test(value)) === true ? "prometheus" : "json";
}
