/** Serves `/healthz`, `/readyz` and `/metrics` over plain HTTP, for the kubelet and Prometheus. */
import { once } from "node:events";
import { createServer } from "node:http";
import { asError } from "@strongroom/runtime";
import { SetupError } from "./errors.ts";

export interface Health {
  readonly isReady: () => boolean;
  /** Returns the metrics in the text format of Prometheus. */
  readonly metrics: () => string;
}

/** Splits `HOST:PORT`. Without a host it means all addresses. Throws `SetupError`. */
export function parseListenAddress(address: string): { readonly host?: string; readonly port: number } {
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(address) ?? [];
  if (port === undefined || Number(port) > 65_535) throw new SetupError(`"${address}" is not HOST:PORT or :PORT`);
  const host = bracketed ?? plain;
  return { ...(host && { host }), port: Number(port) };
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
  await once(server.listen(parseListenAddress(address)), "listening").catch((cause: unknown) => {
    throw new SetupError(`cannot listen on ${address}: ${asError(cause).message}`, { cause });
  });
  return () => server.close().closeAllConnections();
}
