/** Answers in place of the core while a node has no workers: its health, its conditions, and otherwise why it waits. */
import type { HttpServerParts } from "@strongroom/api";
import type { CoreRequest, CoreResult } from "@strongroom/core";
import {
  type Clock,
  conditionMetrics,
  conditionReport,
  fromUtf8,
  type MetricsRegistry,
  metricsSummary,
  metricsText,
  orUndefined,
  statesIn,
  utf8,
  VERSION,
} from "@strongroom/runtime";

export interface Wait {
  /** The error that clients get. */
  readonly reason: string;
  /** The fields of `sys/health` that depend on what the node waits for. */
  readonly health: {
    readonly initialized: boolean;
    readonly sealed: boolean;
    readonly data_damaged?: true;
    readonly disk_low?: true;
  };
  /** Set if a forced `init` ends the wait. The client must repeat its request when the workers listen. */
  readonly onForcedInit?: ((client: string) => void) | undefined;
}

interface WaitingCoreParts {
  readonly clock: Clock;
  /** The metrics of the main thread. */
  readonly metrics: MetricsRegistry;
}

const UNSEEN = "This node waits, so it has checked nothing else.";

export function waitingCore(current: () => Wait, parts: WaitingCoreParts): HttpServerParts["core"] {
  return {
    handle: async (request) => answer(request, current(), parts),
    openMetrics: async (request) => metricsOf(request, parts),
    bodyRule: (path) => (path === "sys/init" ? "public" : "ignored"),
    admitBody: async () => "login",
    refused: async (_request, error) => error,
    browserSettings: () => undefined,
  };
}

function answer(request: CoreRequest, wait: Wait, parts: WaitingCoreParts): CoreResult {
  const refusal: CoreResult = { kind: "plain", status: 503, body: { errors: [wait.reason] } };
  switch (`${request.operation} ${request.path}`) {
    case "read sys/health":
      return healthOf(request, wait, parts.clock);
    case "read sys/init":
      return { kind: "plain", status: 200, body: { initialized: wait.health.initialized } };
    case "read sys/conditions": {
      const states = statesIn([parts.metrics.snapshot()]);
      const data = conditionReport({ states, showsSubjects: false, unseen: [UNSEEN] });
      return { kind: "data", status: 200, data, mountType: "system" };
    }
    case "read sys/metrics":
      // The node cannot check the token. Its metrics hold only the kinds that any client can list.
      return request.token === undefined ? refusal : metricsOf(request, parts);
    case "update sys/init":
      if (wait.onForcedInit === undefined || !isForced(request)) return refusal;
      wait.onForcedInit(request.remoteAddress);
      return { kind: "plain", status: 202, body: { errors: ["this node is starting; repeat the request"] } };
    default:
      return refusal;
  }
}

function healthOf({ query }: CoreRequest, { health }: Wait, clock: Clock): CoreResult {
  const [parameter, status] = health.initialized
    ? [health.sealed ? "sealedcode" : "haunhealthycode", 503]
    : ["uninitcode", 501];
  const code = query.get(parameter)?.at(-1) ?? "";
  const body = {
    ...health,
    standby: true,
    ha_connection_healthy: false,
    server_time_utc: Math.floor(clock.wallMs() / 1000),
    version: VERSION,
  };
  return { kind: "plain", status: /^[2-5]\d\d$/.test(code) ? Number(code) : status, body };
}

function metricsOf({ query, header }: CoreRequest, { metrics, clock }: WaitingCoreParts): CoreResult {
  const snapshots = [conditionMetrics(statesIn([metrics.snapshot()]))];
  const isScraper = header?.("accept").some((value) => value.includes("version=")) === true;
  if (!isScraper && query.get("format")?.at(-1) !== "prometheus")
    return { kind: "plain", status: 200, body: { ...metricsSummary(snapshots, clock.wallMs()) } };
  const contentType = "text/plain; version=0.0.4; charset=utf-8";
  return { kind: "raw", status: 200, contentType, body: utf8(metricsText(snapshots)) };
}

function isForced({ body = new Uint8Array(0) }: CoreRequest): boolean {
  return orUndefined(() => (JSON.parse(fromUtf8(body)) as { readonly force?: unknown }).force === true) ?? false;
}
