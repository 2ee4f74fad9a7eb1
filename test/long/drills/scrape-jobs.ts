/** The two scrape jobs that we ship: the guide's, which has a token, and the chart's, which has none. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { present } from "@strongroom/runtime";
import { parse, parseAllDocuments } from "yaml";
import { blocksOf, replaced } from "../../services/docs/guide.ts";

export interface ScrapeJob {
  readonly job_name: string;
  readonly static_configs: readonly { readonly targets: readonly string[] }[];
  readonly [key: string]: unknown;
}

interface Endpoint {
  readonly path: string;
  readonly params: object;
  readonly scheme: string;
  readonly relabelings?: readonly Readonly<Record<"action" | "targetLabel" | "replacement", string>>[];
}

const CHART = join(import.meta.dirname, "../../../packaging/helm/strongroom");
let rendered: string | undefined;

/** Changes only the files and the targets. */
export function guideJob(targets: readonly string[], files: Readonly<Record<"token" | "ca", string>>): ScrapeJob {
  const [block] = blocksOf("operate/monitoring.md", { heading: "Metrics and alerts", language: "yaml" });
  const text = replaced(present(block, "the guide has a scrape job"), {
    "/etc/prometheus/strongroom-token": files.token,
    "/etc/prometheus/strongroom-ca.crt": files.ca,
    '["node-0:8200", "node-1:8200", "node-2:8200"]': JSON.stringify(targets),
  });
  return parse(text).scrape_configs[0];
}

/** Translates the chart's ServiceMonitor as the Prometheus operator does, which names the job after the service. */
export function chartJob(targets: readonly string[], ca: string): ScrapeJob {
  const manifests = parseAllDocuments(renderChart()).map((document) => document.toJS());
  const monitor = manifests.find((manifest) => manifest?.kind === "ServiceMonitor");
  const { path, params, scheme, relabelings = [] }: Endpoint = monitor.spec.endpoints[0];
  return {
    job_name: `${monitor.metadata.name}-internal`,
    scheme,
    metrics_path: path,
    params,
    tls_config: { ca_file: ca },
    static_configs: [{ targets }],
    relabel_configs: relabelings.map(({ targetLabel, ...rest }) => ({ ...rest, target_label: targetLabel })),
  };
}

/** Returns the `telemetry` block that the chart gives its listener. */
export function chartTelemetry(): object {
  return { unauthenticated_metrics_access: renderChart().includes("unauthenticated_metrics_access = true") };
}

/** Returns the path of Helm. The first call may install it, so it must happen outside the sandbox. */
export function findHelm(): string {
  const script = join(import.meta.dirname, "../../programs/helm.sh");
  process.env["DRILLS_HELM"] ??= execFileSync(script, { encoding: "utf8" }).trim();
  return process.env["DRILLS_HELM"];
}

function renderChart(): string {
  const args = ["template", "vault", CHART, "--set", "serverTelemetry.serviceMonitor.enabled=true"];
  rendered ??= execFileSync(findHelm(), args, { encoding: "utf8" });
  return rendered;
}
