import { X509Certificate } from "node:crypto";
import { formatHostPort } from "@strongroom/cluster/node";
import type { ListenerReport } from "@strongroom/core";
import { MetricsRegistry, type MetricsSnapshot } from "@strongroom/runtime";
import type { NodeSettings } from "../settings/settings.ts";
import { certificateCondition } from "./certificate-conditions.ts";

/** Reports when the certificates of the listeners expire, and which are near their end. */
export function certificateMetrics(
  settings: Pick<NodeSettings, "listeners" | "grpcListeners">,
  nowMs: number,
): MetricsSnapshot {
  const metrics = new MetricsRegistry();
  for (const { tls, host, port } of [...settings.listeners, ...settings.grpcListeners]) {
    if (tls === undefined) continue;
    const labels = { listener: formatHostPort({ host, port }) };
    metrics
      .gauge(
        "strongroom_certificate_expiry_timestamp_seconds",
        "End of the listener's certificate, in seconds since 1970.",
        labels,
      )
      .set(new X509Certificate(tls.certPem).validToDate.getTime() / 1000);
  }
  const certificatePems = settings.listeners.flatMap(({ tls }) => tls?.certPem ?? []);
  return { ...metrics.snapshot(), certificatePems, conditions: [certificateCondition(settings, nowMs)] };
}

/** Reads the values of `certificateMetrics` from the metrics of all threads. */
export function certificatesIn(snapshots: readonly MetricsSnapshot[]): ListenerReport["certificates"] {
  return snapshots
    .flatMap(
      ({ families }) =>
        families.find(({ name }) => name === "strongroom_certificate_expiry_timestamp_seconds")?.series ?? [],
    )
    .map(({ labels, value }) => ({ listener: labels.split('"')[1] ?? "", notAfterMs: value * 1000 }));
}
