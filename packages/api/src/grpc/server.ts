/**
 * The gRPC listener. It accepts the sockets itself and passes them to grpc-js, which cannot share a port between
 * workers and cannot set a minimum TLS version.
 */
import { createServer, type Server as NetServer, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import { Server, ServerCredentials, type ServerOptions } from "@grpc/grpc-js";
import { HOUR_MS } from "@strongroom/runtime";
import { ForwardedFor } from "../forwarded-for.ts";
import { HandshakeQueue } from "../handshake-queue.ts";
import { GRPC_REQUEST_BYTES, GRPC_RESPONSE_BYTES } from "../http/limits.ts";
import { DEFAULT_GRACE_MS, Listener, type ListenerOptions, type ListeningServer } from "../listener.ts";
import { PeerCertificates } from "../peer-certificates.ts";
import { ProxyProtocol } from "../proxy-protocol.ts";
import { responseCounter } from "../response-metrics.ts";
import { clientCertificates, type HttpTlsOptions, secureContext, tlsReplacer } from "../tls-options.ts";
import { CoreCaller, type CoreCallerParts } from "./core-caller.ts";
import { Dispatcher, type DispatcherParts } from "./dispatcher.ts";
import { limitMessages } from "./message-limits.ts";
import { addServices } from "./services.ts";

export type GrpcServerOptions = ListenerOptions;

export type GrpcServerParts = CoreCallerParts & DispatcherParts;

export type GrpcServer = ListeningServer;

const HANDSHAKE_TIMEOUT_MS = 10_000;

const SERVER_OPTIONS: ServerOptions = {
  "grpc.enable_channelz": 0,
  "grpc.max_receive_message_length": GRPC_REQUEST_BYTES,
  "grpc.max_send_message_length": GRPC_RESPONSE_BYTES,
  "grpc.max_concurrent_streams": 256,
  // In megabytes for each connection.
  "grpc-node.max_session_memory": 64,
  "grpc.max_connection_age_ms": 12 * HOUR_MS,
  "grpc.max_connection_age_grace_ms": 60_000,
  "grpc.max_connection_idle_ms": HOUR_MS,
  "grpc.keepalive_time_ms": 60_000,
  "grpc.keepalive_timeout_ms": 20_000,
};

/**
 * Resolves when the server listens. Rejects with Node's error if the address is in use or the TLS files are invalid.
 */
export async function startGrpcServer(options: GrpcServerOptions, parts: GrpcServerParts): Promise<GrpcServer> {
  const maxRequestDurationMs = options.maxRequestDurationMs ?? 90_000;
  const peers = new PeerCertificates();
  const forwardedFor = options.forwardedFor && new ForwardedFor(options.forwardedFor);
  const interceptors = [limitMessages(parts, maxRequestDurationMs, forwardedFor)];
  const grpc = new Server({ ...SERVER_OPTIONS, interceptors });
  const core = new CoreCaller(parts, maxRequestDurationMs, peers, forwardedFor);
  const dispatcher = new Dispatcher(grpc, core, parts, responseCounter("grpc", parts.metrics));
  addServices(dispatcher, core, parts);
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
  const accept = (socket: Socket): void => injector.injectConnection(socket);
  const server = options.tls === undefined ? createServer({ noDelay: true }, accept) : tlsListener(options.tls, accept);
  server.maxConnections = options.maxConnections ?? 10_000;
  peers.attach(server);
  const setTls = tlsReplacer(server, options.tls, { minVersion: "TLSv1.3", peers, clock: parts.clock });
  if (options.tls !== undefined) new HandshakeQueue(parts.clock, parts.timers).attach(server);
  const proxyProtocol = options.proxyProtocol && new ProxyProtocol(options.proxyProtocol, parts.timers);
  proxyProtocol?.attach(server, options.tls === undefined ? "plain" : "tls");
  const listener = await Listener.open(server, options, parts.timers);
  return {
    address: listener.address,
    setTls,
    stopListening: () => listener.stop(),
    close: async (graceMs = DEFAULT_GRACE_MS) => {
      await listener.stop();
      // Each session ends with its last call and closes its socket. grpc-js calls back before that, so the end is
      // detected by the listener, which closes with its last connection.
      grpc.tryShutdown(() => undefined);
      dispatcher.endStreams();
      await listener.ended(graceMs);
      grpc.forceShutdown();
    },
  };
}

function tlsListener(tls: HttpTlsOptions, accept: (socket: TLSSocket) => void): NetServer {
  const listener = createTlsServer({
    ...secureContext(tls, "TLSv1.3"),
    ...clientCertificates(tls),
    ALPNProtocols: ["h2"],
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    noDelay: true,
  });
  listener.on("secureConnection", (socket) => {
    // RFC 9113 §3.2: clients select HTTP/2 over TLS by ALPN.
    if (socket.alpnProtocol === "h2") accept(socket);
    else socket.destroy();
  });
  // A failed handshake is the client's problem; without this handler the error event would end the process.
  listener.on("tlsClientError", (_error, socket) => socket.destroy());
  return listener;
}
