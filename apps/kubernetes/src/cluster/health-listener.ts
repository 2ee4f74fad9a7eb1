/** Serves `/healthz`, `/readyz` and `/metrics` over plain HTTP, for the kubelet and Prometheus. */
import { createServer } from "node:http";
import { listen } from "./listener.ts";

export interface Health {
  readonly isReady: () => boolean;
  /** Returns the metrics in the text format of Prometheus. */
  readonly metrics: () => string;
}

/** Returns the function that closes the listener. Throws `SetupError`. */
export async function listenForHealth(address: string, health: Health): Promise<() => void> {
  const answer = (path: string | undefined): readonly [number, string] => {
    if (path === "/metrics") return [200, health.metrics()];
    if (path === "/readyz" && !health.isReady()) return [503, "not ready\n"];
    return path === "/healthz" || path === "/readyz" ? [200, "ok\n"] : [404, "not found\n"];
  };
  const server = createServer((request, response) => {
    const [status, body] = answer(request.url?.split("?")[0]);
    response.writeHead(status, { "content-type": "text/plain; version=0.0.4; charset=utf-8" }).end(body);
  });
  await listen(server, address);
  return () => server.close().closeAllConnections();
}
