/**
 * Answers on the API's addresses while a node has no workers, because it restores a backup, waits for its admission or
 * replaces a damaged table. Probes find it alive and not ready. It refuses everything else, also `init`.
 */
import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer, type ServerOptions } from "node:https";
import { VERSION } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import type { TlsSettings } from "../settings/listener-tls.ts";
import type { ListenerSettings } from "../settings/settings.ts";

/** The fields of `sys/health` that depend on what the node waits for. */
interface WaitingHealth {
  readonly initialized: boolean;
  readonly sealed: boolean;
  readonly data_damaged?: true;
}

const STOP_SIGNALS = ["SIGINT", "SIGTERM"] as const;
const WITHOUT_CLUSTER: WaitingHealth = { initialized: false, sealed: true };

export class WaitingListener {
  readonly #listeners: readonly ListenerSettings[];
  readonly #health: WaitingHealth;
  #servers: Server[] | undefined;
  #reason = "";

  constructor(listeners: readonly ListenerSettings[], health: WaitingHealth = WITHOUT_CLUSTER) {
    this.#listeners = listeners;
    this.#health = health;
  }

  /** Listens, unless it does already. Clients get `reason` as the error. Throws if an address cannot be used. */
  async open(reason: string): Promise<void> {
    this.#reason = reason;
    if (this.#servers !== undefined) return;
    for (const signal of STOP_SIGNALS) if (process.listenerCount(signal) === 0) process.on(signal, exit);
    this.#servers = this.#listeners.map(({ host, port, tls }) => {
      const server = tls ? createTlsServer(serverOptionsOf(tls), this.#answer) : createServer(this.#answer);
      return server.listen({ host, port });
    });
    await Promise.all(this.#servers.map((server) => once(server, "listening")));
  }

  /** Frees the addresses at once. Idempotent. */
  close(): void {
    for (const server of this.#servers ?? []) server.close().closeAllConnections();
    for (const signal of STOP_SIGNALS) process.off(signal, exit);
    this.#servers = undefined;
  }

  readonly #answer: RequestListener = (request, response) => {
    const [status, body] = this.#responseTo(request.method, URL.parse(request.url ?? "", "http://node"));
    response.writeHead(status, { "content-type": "application/json", connection: "close" }).end(JSON.stringify(body));
  };

  #responseTo(method: string | undefined, url: URL | null): readonly [number, object] {
    const path = method === "GET" || method === "HEAD" ? url?.pathname : undefined;
    if (path === "/v1/sys/init") return [200, { initialized: this.#health.initialized }];
    if (path !== "/v1/sys/health") return [503, { errors: [this.#reason] }];
    const [parameter, status] = statusOf(this.#health);
    const code = url?.searchParams.get(parameter) ?? "";
    const health = {
      ...this.#health,
      standby: true,
      ha_connection_healthy: false,
      server_time_utc: Math.floor(nodeClock.wallMs() / 1000),
      version: VERSION,
    };
    return [/^[2-5]\d\d$/.test(code) ? Number(code) : status, health];
  }
}

/** The workers' options are built by the API package, which the main thread does not load. */
function serverOptionsOf({
  certPem,
  keyPem,
  clientCaPem,
  requireClientCert,
  minVersion,
  maxVersion,
}: TlsSettings): ServerOptions {
  return { cert: certPem, key: keyPem, ca: clientCaPem, requestCert: requireClientCert, minVersion, maxVersion };
}

/** Returns the query parameter that overrides the status of `sys/health`, and its default. */
function statusOf({ initialized, sealed }: WaitingHealth): readonly [string, number] {
  if (!initialized) return ["uninitcode", 501];
  return [sealed ? "sealedcode" : "haunhealthycode", 503];
}

/** The first process of a container ignores a signal that has no handler. All that a node waits for survives a crash. */
function exit(): void {
  process.exit(0);
}
