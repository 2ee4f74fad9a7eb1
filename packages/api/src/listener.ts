/** What the HTTP and the gRPC listener have in common: a port, its connections, and their end. */
import type { AddressInfo, Server, Socket } from "node:net";
import type { Timers } from "@strongroom/runtime";

export interface ListenerAddress {
  readonly host: string;
  readonly port: number;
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
    { host, port, reusePort = false }: ListenerAddress & { readonly reusePort?: boolean | undefined },
    timers: Timers,
  ): Promise<Listener> {
    const sockets = new Set<Socket>();
    server.on("connection", (socket: Socket) => {
      sockets.add(socket);
      socket.once("close", () => sockets.delete(socket));
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ host, port, reusePort, backlog: BACKLOG }, () => {
        server.removeListener("error", reject);
        resolve();
      });
    });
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
