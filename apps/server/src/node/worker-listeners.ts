/** Opens a worker's HTTP and gRPC listeners. */
import { type ConsoleSource, type HttpTlsOptions, startGrpcServer, startHttpServer, WebSockets } from "@strongroom/api";
import type { Core } from "@strongroom/core";
import { asError } from "@strongroom/runtime";
import { installedSites } from "../console/console-files.ts";
import type { TlsSettings } from "../settings/listener-tls.ts";
import type { ListenerSettings } from "../settings/settings.ts";
import type { WorkerHostParts } from "./worker-parts.ts";

export interface ListeningServer {
  readonly address: { readonly host: string; readonly port: number };
  setTls(tls: HttpTlsOptions): void;
  stopListening(): Promise<void>;
  close(graceMs?: number): Promise<void>;
}

/** Opens all listeners or none. */
export async function openServers(parts: WorkerHostParts, core: Core): Promise<readonly ListeningServer[]> {
  const { settings } = parts;
  const sites = settings.ui === true ? installedSites(parts) : undefined;
  const opening = await Promise.allSettled([
    ...settings.listeners.map((listener) => openHttp(parts, core, listener, sites)),
    ...settings.grpcListeners.map((listener) => openGrpc(parts, core, listener)),
  ]);
  const servers = opening.flatMap((server) => (server.status === "fulfilled" ? [server.value] : []));
  const failed = opening.find((server) => server.status === "rejected");
  if (failed === undefined) return servers;
  for (const server of servers) await server.close(0);
  throw asError(failed.reason);
}

function openHttp(
  parts: WorkerHostParts,
  core: Core,
  listener: ListenerSettings,
  source: ConsoleSource | undefined,
): Promise<ListeningServer> {
  const { clock, timers, entropy, logger, metrics, bodies, loopbackHostsOnly } = parts;
  return startHttpServer(
    {
      ...listenerOptions(parts, listener),
      loopbackHostsOnly,
      maxRequestBytes: listener.maxRequestBytes,
      headersTimeoutMs: listener.readHeaderTimeoutMs,
      requestTimeoutMs: listener.readTimeoutMs,
      keepAliveTimeoutMs: listener.idleTimeoutMs,
      openMetrics: listener.unauthenticatedMetrics,
      openCeremonies: listener.openCeremonies,
      console: source,
    },
    {
      core,
      clock,
      timers,
      entropy,
      logger,
      metrics,
      bodies,
      upgrades: new WebSockets({ core, clock, timers, entropy, logger }),
    },
  );
}

function openGrpc(parts: WorkerHostParts, core: Core, listener: ListenerSettings): Promise<ListeningServer> {
  const { clock, timers, entropy, logger, metrics, bodies } = parts;
  return startGrpcServer(listenerOptions(parts, listener), { core, clock, timers, entropy, logger, metrics, bodies });
}

/** The options that the HTTP and the gRPC listener share. */
function listenerOptions(
  { reusePort }: WorkerHostParts,
  { host, port, tls, maxConnections, maxRequestDurationMs, forwardedFor, proxyProtocol }: ListenerSettings,
) {
  const options = {
    host,
    port,
    reusePort,
    maxConnections,
    maxRequestDurationMs,
    ...(forwardedFor === undefined ? {} : { forwardedFor }),
    ...(proxyProtocol === undefined ? {} : { proxyProtocol }),
  };
  return tls === undefined ? options : { ...options, tls: tlsOptions(tls) };
}

export function tlsOptions({ certPem, keyPem, clientCaPem, ...rest }: TlsSettings): HttpTlsOptions {
  return { ...rest, cert: certPem, key: keyPem, ...(clientCaPem === undefined ? {} : { clientCa: clientCaPem }) };
}
