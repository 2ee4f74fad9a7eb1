import { type Counter, type Metrics, MetricsRegistry } from "@strongroom/runtime";

/** These series exist from the start, because Prometheus sees no increase in the first sample of a series. */
const USUAL_STATUSES = {
  http: ["200", "204", "400", "403", "404", "429", "500", "503"],
  grpc: ["OK", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "INTERNAL", "UNAVAILABLE"],
} as const;

/** Counts a response by its HTTP status, or by the name of its gRPC status. */
export type CountResponse = (status: string) => void;

export function responseCounter(protocol: "http" | "grpc", metrics: Metrics = new MetricsRegistry()): CountResponse {
  const counterOf = (status: string): Counter =>
    metrics.counter(
      "strongroom_responses_total",
      "Responses to clients, except those of sys/health. The status is such as 403 for http, and UNAVAILABLE for grpc.",
      { protocol, status },
    );
  const counters = new Map<string, Counter>(USUAL_STATUSES[protocol].map((status) => [status, counterOf(status)]));
  return (status) => (counters.get(status) ?? counterOf(status)).add();
}
