/** `sys/metrics`: the metrics of all threads of this node, as JSON or in the Prometheus text format. */

import { type CoreDependencies, type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { CoreRequest } from "@strongroom/core/request";
import { type DataResponse, LogicalError } from "@strongroom/logical";
import { metricsSummary, metricsText } from "@strongroom/runtime";

export function metricsPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "metrics",
    access: "policy",
    run: "effect",
    reply: "text",
    fields: { format: { type: "string", description: 'Empty for JSON, or "prometheus".', default: "" } },
    operations: {
      read: {
        summary: "Show the metrics of this node.",
        handler: (context) => metricsResponse(dependencies, context.request),
      },
    },
    synopsis: "The metrics of this node.",
    description:
      "Vault's JSON, with values since the start of the process; the Prometheus text format 0.0.4 with format=prometheus, and for " +
      "clients whose Accept header names a Prometheus format.",
  });
}

/**
 * Builds the response of `sys/metrics`, for clients that passed the access check. Throws `LogicalError` for an unknown
 * format.
 */
export async function metricsResponse(
  { allMetrics, clock }: Pick<CoreDependencies, "allMetrics" | "clock">,
  request: Pick<CoreRequest, "query" | "header">,
): Promise<DataResponse> {
  const format = readFormat(request);
  const snapshots = await allMetrics();
  if (format === "prometheus") return { kind: "data", data: { text: metricsText(snapshots) } };
  return { kind: "data", data: { ...metricsSummary(snapshots, clock.wallMs()) } };
}

/** Accept headers of Prometheus and compatible scrapers. */
const PROMETHEUS_ACCEPTS = /application\/openmetrics-text|text\/plain\s*;\s*version=/i;

function readFormat({ query, header }: Pick<CoreRequest, "query" | "header">): "json" | "prometheus" {
  const format = query.get("format")?.at(-1) ?? "";
  if (format === "prometheus") return "prometheus";
  if (format !== "")
    throw new LogicalError("invalid_field", `metric response format ${JSON.stringify(format)} unknown`);
  return header?.("accept").some((value) => PROMETHEUS_ACCEPTS.test(value)) === true ? "prometheus" : "json";
}
