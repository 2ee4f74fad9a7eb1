/** Only the leader reports these, so that the values of all nodes can be added up. */
import type { Gauge, Metrics } from "@strongroom/runtime";

export interface NamespaceMetrics {
  readonly all: Gauge;
  readonly closing: Gauge;
}

export function namespaceMetrics(metrics: Metrics): NamespaceMetrics {
  return {
    all: metrics.gauge("strongroom_namespaces", "Namespaces besides the root; reported by the leader."),
    closing: metrics.gauge(
      "strongroom_namespaces_closing",
      "Namespaces that are being deleted; reported by the leader.",
    ),
  };
}

export function sealedNamespaces(metrics: Metrics): Gauge {
  return metrics.gauge("strongroom_namespaces_sealed", "Namespaces whose own seal is closed; reported by the leader.");
}
