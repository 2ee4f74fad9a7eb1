/** One `listener` block: a TCP port or a Unix socket, with or without TLS. */

import { once } from "node:events";
import { lstatSync, readFileSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer, Server as TlsServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { ClientAuthorities, dateProblem, lostNames, renewalProblem } from "@strongroom/network/listener-tls";
import { MethodShim } from "@strongroom/network/method-shim";
import { createSocket, requireUnix } from "@strongroom/os";
import { asError, decodeTextLoosely, present } from "@strongroom/runtime";
import type { ListenerConfig, ListenerTls, SocketFile } from "../config/proxy-config.ts";
import { AgentError } from "../errors.ts";
import { idOf } from "../host/owners.ts";
import type { Parts } from "../parts.ts";
import { headOf, jsonReply, Refusal, type Reply, sendReply } from "./messages.ts";

/** Both methods may throw: the listener turns the error into a response. */
export interface Handler {
  serve(request: IncomingMessage, method: string, response: ServerResponse, listener: ListenerConfig): Promise<void>;
  upgrade(request: IncomingMessage, socket: Socket, listener: ListenerConfig): Promise<void>;
}

type TlsContext = SecureContextOptions & {
  readonly cert: string;
  readonly key: string;
  readonly ca: string | undefined;
};

/** The time that running requests get at shutdown. */
const GRACE_MS = 2000;
const CONNECTIONS_MAX = 10_000;

export class Listener {
  readonly #config: ListenerConfig;
  readonly #parts: Parts;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #shims = new WeakMap<Socket, MethodShim>();
  readonly #authorities: ClientAuthorities | undefined;
  /** The content of the TLS files that is in use. */
  #context: TlsContext | undefined;

  /** Throws `AgentError` if the TLS files cannot be used. */
  constructor(config: ListenerConfig, handler: Handler, parts: Parts) {
    this.#config = config;
    this.#parts = parts;
    try {
      this.#context = config.tls && contextOf(config.tls);
      this.#server = createNodeServer(config, this.#context);
      this.#reportDates();
      if (config.tls?.requiresClientCert)
        this.#authorities = new ClientAuthorities(this.#server, this.#context?.ca ?? "", parts);
    } catch (cause) {
      throw new AgentError(`cannot use the listener's certificate: ${asError(cause).message}`, { cause });
    }
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    this.#server.on(config.tls === undefined ? "connection" : "secureConnection", (socket: Socket) => {
      this.#shims.set(socket, new MethodShim(socket));
    });
    this.#server.on("request", (request, response) => void this.#serve(handler, request, response));
    this.#server.on("upgrade", (request, socket: Socket, head) => {
      socket.on("error", () => socket.destroy());
      this.#shimOf(socket).detach(head);
      handler.upgrade(request, socket, config).catch((error: unknown) => {
        const { status, body } = this.#replyTo(error);
        const start = headOf(status, { "content-type": "application/json", connection: "close" });
        socket.end(start + String(body), () => socket.destroy());
      });
    });
  }

  /** Returns the address for the log. Throws `AgentError`. */
  async open(): Promise<string> {
    const { address, tls } = this.#config;
    try {
      if ("path" in address) return await this.#openSocket(address);
      await once(
        this.#server.listen({ port: address.port, ...(address.host !== "" && { host: address.host }) }),
        "listening",
      );
      const { address: host, port, family } = this.#server.address() as AddressInfo;
      return `${tls === undefined ? "http" : "https"}://${family === "IPv6" ? `[${host}]` : host}:${port}`;
    } catch (cause) {
      throw new AgentError(`cannot listen: ${asError(cause).message}`, { cause });
    }
  }

  /** Reads the TLS files again. If they cannot be used, the previous ones stay. Clients whose CA is gone are disconnected. */
  reload(): void {
    const { logger, clock } = this.#parts;
    const [{ tls }, before] = [this.#config, this.#context];
    if (tls === undefined || before === undefined || !(this.#server instanceof TlsServer)) return;
    try {
      const read = contextOf(tls);
      const problem = renewalProblem({ current: before.cert, next: read.cert }, clock.wallMs());
      const context = problem === undefined ? read : { ...before, ca: read.ca };
      this.#server.setSecureContext(context);
      this.#context = context;
      this.#authorities?.replace(context.ca ?? "");
      if (problem !== undefined) throw new AgentError(`${tls.certFile}: ${problem}`);
      const names = lostNames({ current: before.cert, next: read.cert }).join(", ");
      if (names !== "") logger.warn("the listener's new certificate lacks names of the previous one", { names });
      this.#reportDates();
    } catch (error) {
      logger.error("the listener's certificate was not reloaded", { error: asError(error) });
    }
  }

  async close(): Promise<void> {
    const cancel = this.#parts.timers.after(GRACE_MS, () => {
      for (const socket of this.#sockets) socket.destroy();
    });
    await new Promise((resolve) => this.#server.close(resolve));
    cancel();
  }

  #reportDates(): void {
    const problem = this.#context && dateProblem(this.#context.cert, this.#parts.clock.wallMs());
    if (problem !== undefined)
      this.#parts.logger.error("the listener serves a certificate that clients will refuse", { problem });
  }

  async #openSocket({ path, mode, user, group }: SocketFile): Promise<string> {
    requireUnix("A Unix socket", "Use a listener of the type tcp.");
    const rights = { mode, uid: idOf("passwd", user), gid: idOf("group", group) };
    // An agent that was killed leaves its socket behind.
    if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true) rmSync(path);
    await createSocket(path, rights, () => once(this.#server.listen({ path }), "listening"));
    return `unix://${path}`;
  }

  async #serve(handler: Handler, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const admission = this.#shimOf(request.socket).admit(request, response);
    try {
      if ("refusal" in admission) throw new Refusal(400, admission.refusal);
      await handler.serve(request, admission.method, response, this.#config);
    } catch (error) {
      if (response.headersSent || response.destroyed) response.destroy();
      else {
        if ("refusal" in admission || !request.complete) response.setHeader("connection", "close");
        sendReply(response, this.#replyTo(error));
      }
    }
  }

  #replyTo(thrown: unknown): Reply {
    if (thrown instanceof Refusal) return jsonReply(thrown.status, { errors: [thrown.message] });
    const error = asError(thrown);
    this.#parts.logger.warn("a request was not answered", { error });
    return jsonReply(502, { errors: [`the agent got no response from the cluster: ${error.message}`] });
  }

  #shimOf(socket: Socket): MethodShim {
    return present(this.#shims.get(socket), "every connection has a shim");
  }
}

function createNodeServer(
  { tls, readHeaderTimeoutMs, readTimeoutMs, idleTimeoutMs }: ListenerConfig,
  context: TlsContext | undefined,
): Server {
  const options = {
    headersTimeout: Math.ceil(Math.min(readHeaderTimeoutMs, readTimeoutMs)),
    requestTimeout: Math.ceil(readTimeoutMs),
    keepAliveTimeout: Math.ceil(idleTimeoutMs),
    noDelay: true,
    // Other requests to upgrade, such as curl's to HTTP/2, are served without.
    shouldUpgradeCallback: (request: IncomingMessage) =>
      request.method === "GET" && request.headers.upgrade?.toLowerCase() === "websocket",
  };
  if (tls === undefined) return createServer(options);
  const requires = tls.requiresClientCert;
  return createTlsServer({ ...options, ...context, requestCert: requires, rejectUnauthorized: requires });
}

function contextOf(tls: ListenerTls): TlsContext {
  const { certFile, keyFile, clientCaFile, minVersion, maxVersion, ciphers } = tls;
  const ca = clientCaFile === undefined ? undefined : decodeTextLoosely(readFileSync(clientCaFile));
  // An empty text would select the system's authorities.
  if (tls.requiresClientCert && ca === "") throw new AgentError(`${clientCaFile} holds no certificate`);
  return {
    cert: decodeTextLoosely(readFileSync(certFile)),
    key: decodeTextLoosely(readFileSync(keyFile)),
    ca,
    minVersion,
    maxVersion,
    ciphers,
  };
}
