/** Turns a listener's settings into the options of its server, for the workers and for a node that waits. */
import type { HttpServerOptions, HttpTlsOptions } from "@strongroom/api";
import type { GrpcServerOptions } from "@strongroom/api/grpc";
import type { TlsSettings } from "../settings/listener-tls.ts";
import type { ListenerSettings } from "../settings/settings.ts";

/** Returns the options that the HTTP and the gRPC listener share. */
export function listenerOptions(listener: ListenerSettings): GrpcServerOptions {
  const { host, port, tls, maxConnections, maxRequestDurationMs, forwardedFor, proxyProtocol } = listener;
  return {
    host,
    port,
    maxConnections,
    maxRequestDurationMs,
    ...(forwardedFor === undefined ? {} : { forwardedFor }),
    ...(proxyProtocol === undefined ? {} : { proxyProtocol }),
    ...(tls === undefined ? {} : { tls: tlsOptions(tls) }),
  };
}

export function httpOptions(listener: ListenerSettings): HttpServerOptions {
  return {
    ...listenerOptions(listener),
    maxRequestBytes: listener.maxRequestBytes,
    headersTimeoutMs: listener.readHeaderTimeoutMs,
    requestTimeoutMs: listener.readTimeoutMs,
    keepAliveTimeoutMs: listener.idleTimeoutMs,
    openMetrics: listener.unauthenticatedMetrics,
    openCeremonies: listener.openCeremonies,
  };
}

export function tlsOptions({ certPem, keyPem, clientCaPem, ...rest }: TlsSettings): HttpTlsOptions {
  return { ...rest, cert: certPem, key: keyPem, ...(clientCaPem === undefined ? {} : { clientCa: clientCaPem }) };
}
