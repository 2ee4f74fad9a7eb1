/**
 * The gRPC listener. It accepts the sockets itself and passes them to grpc-js, which cannot share a port between
 * workers and cannot set a minimum TLS version. Many nodes never have a gRPC client, so the first connection loads the library.
 */
import { createServer, type Server as NetServer, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import { asError } from "@strongroom/runtime";
import { HandshakeQueue } from "../handshake-queue.ts";
import { DEFAULT_GRACE_MS, Listener, type ListenerOptions, type ListeningServer } from "../listener.ts";
import { PeerCertificates } from "../peer-certificates.ts";
import { ProxyProtocol } from "../proxy-protocol.ts";
import { responseCounter } from "../response-metrics.ts";
import { clientCertificates, type HttpTlsOptions, secureContext, tlsReplacer } from "../tls-options.ts";
import type { Endpoint, EndpointParts } from "./endpoint.ts";

export type GrpcServerOptions = ListenerOptions;

export type GrpcServerParts = EndpointParts;

export type GrpcServer = ListeningServer;

const HANDSHAKE_TIMEOUT_MS = 10_000;

/**
 * Resolves when the server listens. Rejects with Node's error if the address is in use or the TLS files are invalid.
 */
export async function startGrpcServer(options: GrpcServerOptions, parts: GrpcServerParts): Promise<GrpcServer> {
  const peers = new PeerCertificates();
  const countResponse = responseCounter("grpc", parts.metrics);
  let endpoint: Promise<Endpoint> | undefined;
  const load = (): Promise<Endpoint> => {
    endpoint ??= import("./endpoint.ts").then((module) =>
      module.openEndpoint(options, parts, { peers, countResponse }),
    );
    return endpoint;
  };
  const accept = (socket: Socket): void => {
    // Until the library has the socket, a reset by the client would end the process.
    socket.on("error", () => socket.destroy());
    load()
      .then((loaded) => {
        if (!socket.destroyed) loaded.serve(socket);
      })
      .catch((thrown: unknown) => {
        parts.logger.error("a gRPC connection cannot be served", { error: asError(thrown) });
        socket.destroy();
      });
  };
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
      // The first connection may still be in its handshake.
      const loaded = await (listener.sockets.size > 0 ? load() : endpoint);
      loaded?.drain();
      // grpc-js calls back before the sessions close their sockets, so the end is detected by the listener, which closes
      // with its last connection.
      await listener.ended(graceMs);
      loaded?.close();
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
