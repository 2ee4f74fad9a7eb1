/** Serves the agent's own endpoints, and hands all other requests to the proxy. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { parseObject } from "@strongroom/client/http";
import { type Clock, type MetricsSnapshot, metricsSummary, metricsText } from "@strongroom/runtime";
import type { ListenerConfig } from "../config/proxy-config.ts";
import type { Health } from "../health.ts";
import { textIn } from "./api-call.ts";
import type { ApiProxy } from "./api-proxy.ts";
import { CRITERIA, type LeaseCache } from "./lease-cache.ts";
import type { Handler } from "./listener.ts";
import { jsonReply, Refusal, type Reply, readBody, sendReply } from "./messages.ts";

/** The running agent, as its endpoints see it. */
export interface Controls {
  health(): Health;
  metrics(): MetricsSnapshot;
  quit(): void;
}

interface RouterParts {
  readonly proxy: ApiProxy;
  readonly cache: LeaseCache | undefined;
  readonly controls: Controls;
  readonly clock: Clock;
}

const OWN_ROUTE = /^\/(?:agent|proxy)\/v1\/([^?]*)(?:\?(.*))?$/;
const EMPTY: Reply = { status: 200, headers: {}, body: "" };

export class Router implements Handler {
  readonly #parts: RouterParts;

  constructor(parts: RouterParts) {
    this.#parts = parts;
  }

  async serve(
    request: IncomingMessage,
    method: string,
    response: ServerResponse,
    listener: ListenerConfig,
  ): Promise<void> {
    const { proxy, controls } = this.#parts;
    const [, route, query = ""] = OWN_ROUTE.exec(request.url ?? "") ?? [];
    if (route === "health" || route === "ready") {
      // Probes send no header. They get the status, without the names of files and secrets.
      const { healthy, ready, ...details } = controls.health();
      const isTrusted = refusalOf(request, listener) === undefined;
      const status = (route === "ready" ? ready : healthy) ? 200 : 503;
      return sendReply(response, jsonReply(status, { healthy, ready, ...(isTrusted && details) }));
    }
    const refusal = route === "metrics" && listener.metricsOnly ? undefined : refusalOf(request, listener);
    if (refusal !== undefined) throw refusal;
    const body = await readBody(request, listener.maxRequestBytes);
    if (body === undefined) throw new Refusal(413, `the request is larger than ${listener.maxRequestBytes} bytes`);
    if (route === undefined) return proxy.forward({ request, method, body }, response, listener);
    if (route === "metrics") return sendReply(response, this.#metrics(request, query));
    if (route !== "cache-clear" && !(route === "quit" && listener.allowsQuit))
      throw new Refusal(404, "unsupported path");
    if (method !== "POST" && method !== "PUT") throw new Refusal(405, "unsupported operation");
    if (route === "quit") response.once("close", () => controls.quit());
    else this.#clearCache(parseObject(body.toString()));
    sendReply(response, EMPTY);
  }

  async upgrade(request: IncomingMessage, socket: Socket, listener: ListenerConfig): Promise<void> {
    const refusal = refusalOf(request, listener);
    if (refusal !== undefined) throw refusal;
    await this.#parts.proxy.tunnel(request, socket, listener);
  }

  #metrics(request: IncomingMessage, query: string): Reply {
    const snapshots = [this.#parts.controls.metrics()];
    const scrapes = /openmetrics|prometheus|version=0\.0\.4/.test(request.headers.accept ?? "");
    if ((new URLSearchParams(query).get("format") ?? (scrapes ? "prometheus" : "")) !== "prometheus") {
      return jsonReply(200, metricsSummary(snapshots, this.#parts.clock.wallMs()));
    }
    return {
      status: 200,
      headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" },
      body: metricsText(snapshots),
    };
  }

  #clearCache(fields: unknown): void {
    const criterion = CRITERIA.find((one) => one === textIn(fields, "type"));
    const value = textIn(fields, "value");
    if (criterion === undefined) throw new Refusal(400, `type must be one of ${CRITERIA.join(", ")}`);
    if (criterion !== "all" && value === "") throw new Refusal(400, `the type ${criterion} needs a value`);
    this.#parts.cache?.clear(criterion, value, textIn(fields, "namespace"));
  }
}

function refusalOf(
  request: IncomingMessage,
  { metricsOnly, requiresRequestHeader }: ListenerConfig,
): Refusal | undefined {
  if (metricsOnly) return new Refusal(404, "this listener serves only metrics and health");
  if (!requiresRequestHeader || request.headers["x-vault-request"] === "true") return undefined;
  return new Refusal(412, "missing 'X-Vault-Request' header");
}
