/** What the HTTP and the gRPC listener have in common: a port, its connections, and their end. */

import { once } from "node:events";
import type { AddressInfo, Server, Socket } from "node:net";
import type { Timers } from "@strongroom/runtime";
import type { ForwardedForOptions } from "./forwarded-for.ts";
import type { ProxyProtocolOptions } from "./proxy-protocol.ts";
import type { HttpTlsOptions } from "./tls-options.ts";

type ListenerAddress = Pick<ListenerOptions, "host" | "port">;

export interface ListenerOptions {
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  /** Allows several workers to listen on one port; the kernel distributes the connections. */
  readonly reusePort?: boolean;
  /** Without it, connections are not encrypted. `minVersion` defaults to TLS 1.2 for HTTP and to TLS 1.3 for gRPC. */
  readonly tls?: HttpTlsOptions;
  readonly maxRequestDurationMs?: number;
  readonly maxConnections?: number;
  /** Proxies whose `X-Forwarded-For` contains the client's address. */
  readonly forwardedFor?: ForwardedForOptions;
  /** Load balancers that send the client's address before a connection's first byte. */
  readonly proxyProtocol?: ProxyProtocolOptions;
}

export interface ListeningServer {
  readonly address: ListenerAddress;
  /**
   * Uses other certificates for new handshakes; only for a server that was started with TLS. Throws if they are
   * unusable. Clients whose CA is gone lose their connections.
   */
  setTls(tls: HttpTlsOptions): void;
  /** Accepts no new connections. Calls continue, and an HTTP connection closes after its next response. Idempotent. */
  stopListening(): Promise<void>;
  /**
   * Stops listening, ends gRPC streams and WebSockets, completes the current requests, and closes the remaining
   * connections after `graceMs`. Idempotent.
   */
  close(graceMs?: number): Promise<void>;
}

export const DEFAULT_GRACE_MS = 5_000;
/**
 * The connections that the kernel may keep until the worker accepts them. Linux lowers this to `net.core.somaxconn`. It
 * drops further attempts, and their clients repeat them after a second or more.
 */
const BACKLOG = 65_535;

export class Listener {
  readonly #server: Server;
  readonly #timers: Timers;
  /** The raw connections, also those that are still in a TLS handshake. */
  readonly sockets: ReadonlySet<Socket>;
  readonly address: ListenerAddress;
  readonly #ended: Promise<void>;

  private constructor(server: Server, sockets: ReadonlySet<Socket>, timers: Timers) {
    const { address, port } = server.address() as AddressInfo;
    this.#server = server;
    this.#timers = timers;
    this.sockets = sockets;
    this.address = { host: address, port };
    this.#ended = new Promise((resolve) => server.once("close", resolve));
  }

  /** Resolves when `server` listens. Rejects with Node's error if the address is in use. */
  static async open(
    server: Server,
    { host, port, reusePort = false }: ListenerOptions,
    timers: Timers,
  ): Promise<Listener> {
    const sockets = new Set<Socket>();
    server.on("connection", (socket: Socket) => {
      sockets.add(socket);
      socket.once("close", () => sockets.delete(socket));
    });
    await once(server.listen({ host, port, reusePort, backlog: BACKLOG }), "listening");
    return new Listener(server, sockets, timers);
  }

  /** Accepts no new connections. Idempotent. */
  async stop(): Promise<void> {
    await this.#acceptWaiting();
    if (this.#server.listening) this.#server.close();
  }

  /** After `stop`: resolves when the last connection has ended, or was closed after `graceMs`. */
  async ended(graceMs: number): Promise<void> {
    // Node's `closeAllConnections` omits sockets that are still in the handshake.
    const cancel = this.#timers.after(graceMs, () => {
      for (const socket of this.sockets) socket.destroy();
    });
    await this.#ended;
    cancel();
  }

  /**
   * Waits until the listener has accepted the connections that the kernel has established. Closing it resets the others,
   * although on a port that several workers share another worker could have served them. The first turn of the event
   * loop may have begun before the connections existed, so this waits for two. A connection can still arrive between the
   * second turn and the close; only the kernel could prevent that (`net.ipv4.tcp_migrate_req`).
   */
  async #acceptWaiting(): Promise<void> {
    for (let turn = 0; turn < 2; turn++) await new Promise<void>((resolve) => this.#timers.immediate(resolve));
  }
}
