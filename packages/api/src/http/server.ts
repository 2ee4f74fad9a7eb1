/**
 * The HTTP listener: Node's parser with strict limits, between the method shim and the handler. With TLS it is an
 * `https.Server`.
 */

import { createServer, type IncomingMessage, type Server, type ServerOptions, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import { MethodShim } from "@strongroom/network/method-shim";
import { present } from "@strongroom/runtime";
import { clientAddress } from "../client-address.ts";
import { ForwardedFor } from "../forwarded-for.ts";
import { HandshakeQueue } from "../handshake-queue.ts";
import { DEFAULT_GRACE_MS, Listener, type ListenerOptions, type ListeningServer } from "../listener.ts";
import { PeerCertificates } from "../peer-certificates.ts";
import { ProxyProtocol } from "../proxy-protocol.ts";
import { clientCertificates, secureContext, tlsReplacer } from "../tls-options.ts";
import { CloseQueue } from "./close-queue.ts";
import { ConnectionLimit } from "./connection-limit.ts";
import { type HandlerParts, HttpHandler, REQUEST_ID_HEADER, type ServedOptions } from "./handler.ts";
import { DEFAULT_REQUEST_BYTES, HEADER_BYTES, HEADER_COUNT } from "./limits.ts";
import { settleObjectLayouts } from "./object-layouts.ts";
import { afterEarlierResponses } from "./pipelining.ts";
import { sendRaw } from "./raw-response.ts";
import { errorReply } from "./response-body.ts";
import { isUploading } from "./snapshot-requests.ts";
import type { Upgrades } from "./upgrades.ts";

export interface HttpServerOptions extends ListenerOptions, ServedOptions {
  readonly maxRequestBytes?: number;
  readonly headersTimeoutMs?: number;
  /** Time from a request's first byte to its last. */
  readonly requestTimeoutMs?: number;
  /** An idle connection stays open for this time, and up to a sixth longer. 0: without a limit. */
  readonly keepAliveTimeoutMs?: number;
  /** Limit for each client address on this listener. */
  readonly maxConnectionsPerAddress?: number;
}

export interface HttpServerParts extends HandlerParts {
  /** Undefined if connections serve HTTP only. */
  readonly upgrades?: Upgrades;
}

export type HttpServer = ListeningServer;

const CHECKING_INTERVAL_MS = 5_000;
/** Checks of a connection before it is closed as idle. */
const IDLE_LOOKS = 6;

/**
 * Resolves when the server listens. Rejects with Node's error if the address is in use or the TLS files are invalid.
 */
export async function startHttpServer(options: HttpServerOptions, parts: HttpServerParts): Promise<HttpServer> {
  settleObjectLayouts();
  const forwardedFor = options.forwardedFor && new ForwardedFor(options.forwardedFor);
  const { keepAliveTimeoutMs = 300_000 } = options;
  const peers = new PeerCertificates();
  const { maxRequestBytes = DEFAULT_REQUEST_BYTES, maxRequestDurationMs = 90_000 } = options;
  const limits = { keepAliveTimeoutMs, maxRequestBytes, maxRequestDurationMs };
  const handler = new HttpHandler({ ...options, ...limits, forwardedFor, peers }, parts);
  const { upgrades } = parts;
  const server = createNodeServer(options, upgrades);
  const limit = new ConnectionLimit(options.maxConnectionsPerAddress ?? 1024);
  const shims = new WeakMap<Socket, MethodShim>();
  const open = new Set<MethodShim>();
  const closes = new CloseQueue(parts.timers);
  const shimOf = (socket: Socket): MethodShim => present(shims.get(socket), "every connection has a shim");
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    const admission = shimOf(request.socket).admit(request, response);
    if ("refusal" in admission) void handler.refuse(request, response, admission.refusal);
    else if (response.socket === null)
      afterEarlierResponses(response, () => handler.handle(request, response, admission.method));
    else void handler.handle(request, response, admission.method);
  };
  server.on(options.tls === undefined ? "connection" : "secureConnection", (socket: Socket) => {
    const shim = new MethodShim(socket, (close) => closes.add(close));
    shims.set(socket, shim);
    open.add(shim);
    socket.once("close", () => open.delete(shim));
  });
  peers.attach(server);
  const setTls = tlsReplacer(server, options.tls, { minVersion: "TLSv1.2", peers, clock: parts.clock });
  if (options.tls !== undefined) new HandshakeQueue(parts.clock, parts.timers).attach(server);
  const proxyProtocol = options.proxyProtocol && new ProxyProtocol(options.proxyProtocol, parts.timers);
  proxyProtocol?.attach(server, options.tls === undefined ? "plain" : "tls");
  server.on("connection", (socket: Socket) => {
    const address = clientAddress(socket.remoteAddress);
    // Connections from a proxy belong to many clients.
    if (forwardedFor?.isProxy(address) !== true && proxyProtocol?.isProxy(address) !== true) limit.admit(socket);
  });
  // Node calls this when it closes, and treats a new connection as idle although its request may be on its way.
  server.closeIdleConnections = () => {
    for (const shim of open) shim.closeBetweenRequests();
  };
  server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) => {
    socket.on("error", () => socket.destroy());
    shimOf(socket).detach(head);
    void handler.upgrade(request, socket, present(upgrades, "only its requests are upgraded"));
  });
  server.on("request", serve);
  server.on("checkContinue", serve);
  server.on("clientError", (error: NodeJS.ErrnoException, socket: Socket) => {
    if (error.code === "ERR_HTTP_REQUEST_TIMEOUT" && isUploading(socket)) return;
    const shim = shims.get(socket);
    if (error.code === "ERR_SSL_HTTP_REQUEST") refusePlainHttp(socket, listener.sockets);
    else if (shim === undefined) socket.destroy();
    else shim.refuseFurther(() => refuseUnparsed(handler, socket, error));
  });
  const listener = await Listener.open(server, options, parts.timers);
  // A server that failed to listen never closes, so an earlier timer would keep the process alive.
  if (keepAliveTimeoutMs > 0) {
    const stop = parts.timers.every(keepAliveTimeoutMs / IDLE_LOOKS, () => {
      for (const shim of open) shim.closeIfIdle(IDLE_LOOKS);
    });
    server.once("close", stop);
  }
  const stopListening = (): Promise<void> => {
    handler.closeConnections();
    return listener.stop();
  };
  return {
    address: listener.address,
    setTls,
    stopListening,
    close: async (graceMs = DEFAULT_GRACE_MS) => {
      await stopListening();
      upgrades?.close();
      await listener.ended(graceMs);
    },
  };
}

function createNodeServer(options: HttpServerOptions, upgrades: Upgrades | undefined): Server {
  const { tls } = options;
  const http: ServerOptions = {
    maxHeaderSize: HEADER_BYTES,
    headersTimeout: options.headersTimeoutMs ?? 10_000,
    requestTimeout: options.requestTimeoutMs ?? 30_000,
    // Node would set a timer after each response.
    keepAliveTimeout: 0,
    connectionsCheckingInterval: CHECKING_INTERVAL_MS,
    insecureHTTPParser: false,
    // The handler checks this, because its response has a body.
    requireHostHeader: false,
    noDelay: true,
    // Other requests to upgrade, such as curl's to HTTP/2, are served without.
    shouldUpgradeCallback: (request) => upgrades?.accepts(request) === true,
  };
  const server =
    tls === undefined
      ? createServer(http)
      : createTlsServer({
          ...http,
          ...secureContext(tls, "TLSv1.2"),
          ...clientCertificates(tls),
          ALPNProtocols: ["http/1.1"],
          handshakeTimeout: options.headersTimeoutMs ?? 10_000,
        });
  server.maxHeadersCount = HEADER_COUNT;
  server.maxConnections = options.maxConnections ?? 10_000;
  return server;
}

/**
 * Responds without TLS, with the text of Go's servers, which people and scripts know. TLS has closed its own socket by
 * now; the connection below it is one of `connections`.
 */
function refusePlainHttp({ remoteAddress, remotePort }: Socket, connections: Iterable<Socket>): void {
  for (const connection of connections) {
    if (connection.remotePort !== remotePort || connection.remoteAddress !== remoteAddress) continue;
    const answer = "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
    connection.end(answer, () => connection.destroy());
  }
}

/**
 * Responds to input that the parser rejected, with Vault's error body, and closes the connection. The response does not
 * wait for the audit record, since Node closes such a connection in the same turn.
 */
function refuseUnparsed(handler: HttpHandler, socket: Socket, error: NodeJS.ErrnoException): void {
  if (!socket.writable || error.code === "ECONNRESET") {
    socket.destroy();
    return;
  }
  const { status, text } = unparsedStatus(error.code);
  const id = handler.recordUnparsed(socket, text);
  sendRaw(socket, errorReply(status, [text], id), `${REQUEST_ID_HEADER}: ${id}`);
}

function unparsedStatus(code: string | undefined): { status: number; text: string } {
  if (code === "HPE_HEADER_OVERFLOW") return { status: 431, text: "the request's headers are too large" };
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") return { status: 408, text: "the request took too long to arrive" };
  return { status: 400, text: "the request is not valid HTTP/1.1" };
}
