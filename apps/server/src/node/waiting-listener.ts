/**
 * Answers on the API's addresses while a node has no cluster to serve, because it restores a backup or waits for its
 * admission. Probes find it alive and not ready. It refuses everything else, also `init`.
 */
import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { VERSION } from "@strongroom/runtime";
import type { ListenerSettings } from "../settings/settings.ts";

const STOP_SIGNALS = ["SIGINT", "SIGTERM"] as const;
const NOT_INITIALISED = 501;

export class WaitingListener {
  readonly #listeners: readonly ListenerSettings[];
  #servers: Server[] | undefined;
  #reason = "";

  constructor(listeners: readonly ListenerSettings[]) {
    this.#listeners = listeners;
  }

  /** Listens, unless it does already. Clients get `reason` as the error. Throws if an address cannot be used. */
  async open(reason: string): Promise<void> {
    this.#reason = reason;
    if (this.#servers !== undefined) return;
    this.#servers = [];
    for (const signal of STOP_SIGNALS) process.on(signal, exit);
    for (const { host, port, tls } of this.#listeners) {
      const server = tls
        ? createTlsServer({ cert: tls.certPem, key: tls.keyPem, minVersion: tls.minVersion }, this.#answer)
        : createServer(this.#answer);
      this.#servers.push(server);
      await once(server.listen({ host, port }), "listening");
    }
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
    if (path === "/v1/sys/init") return [200, { initialized: false }];
    if (path !== "/v1/sys/health") return [503, { errors: [this.#reason] }];
    const code = url?.searchParams.get("uninitcode") ?? "";
    const health = { initialized: false, sealed: true, standby: true, version: VERSION };
    return [/^[2-5]\d\d$/.test(code) ? Number(code) : NOT_INITIALISED, health];
  }
}

/** The first process of a container ignores a signal that has no handler. A join and a restore both survive a crash. */
function exit(): void {
  process.exit(0);
}
