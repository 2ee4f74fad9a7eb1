/**
 * The sockets that a client library opens for one session. The libraries of MongoDB and Cassandra take no socket from outside,
 * cannot abandon a handshake, and read answers of any length. Node announces each new socket, and the asynchronous context
 * tells whose it is.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { Readable } from "node:stream";
import { TLSSocket } from "node:tls";
import { NetworkError } from "@strongroom/logical";

/** The most bytes that a server may send between the start of one call and that of the next. */
const MAX_ANSWER_BYTES = 16 << 20;

let adopters: AsyncLocalStorage<(socket: Socket) => void> | undefined;

export class OwnedSockets {
  readonly #sockets = new Set<Socket>();
  readonly #end = new AbortController();
  readonly #endsWithSocket: boolean;
  #received = 0;

  /** `endsWithSocket`: the session has one socket, and is destroyed when that closes. */
  constructor({ endsWithSocket = false }: { readonly endsWithSocket?: boolean } = {}) {
    this.#endsWithSocket = endsWithSocket;
  }

  /** Runs a call of the library, whose sockets belong to this object. Rejects as soon as they are destroyed. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    const { signal } = this.#end;
    signal.throwIfAborted();
    this.#received = 0;
    const { promise: ended, reject } = Promise.withResolvers<never>();
    const abort = (): void => reject(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    try {
      return await Promise.race([ended, context().run((socket) => this.#adopt(socket), call)]);
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  /** Works like `run`, and destroys the sockets when the signal is aborted. */
  async runUntil<T>(signal: AbortSignal, call: () => Promise<T>): Promise<T> {
    const abort = (): void => this.destroy(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort, { once: true });
    try {
      return await this.run(call);
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  /** Calls `listener` when the sockets are destroyed, so that the library can be stopped too. */
  onDestroy(listener: () => void): void {
    this.#end.signal.addEventListener("abort", listener, { once: true });
  }

  /**
   * Closes all sockets, and those that the library opens later. Discards what has not been sent, so that an abandoned creation
   * cannot arrive after the revocation.
   */
  destroy(reason: unknown = new Error("the session is closed")): void {
    this.#end.abort(reason);
    for (const socket of this.#sockets) {
      const isOpenTcp = !(socket instanceof TLSSocket) && socket.readyState === "open";
      if (isOpenTcp) socket.resetAndDestroy();
      else socket.destroy(new Error("the session is closed"));
    }
    this.#sockets.clear();
  }

  #adopt(socket: Socket): void {
    socket.on("error", () => undefined).once("close", () => this.#sockets.delete(socket));
    if (this.#endsWithSocket) socket.once("close", () => this.destroy());
    this.#sockets.add(socket);
    // Node announces the socket before it begins to connect, which would revive a destroyed one.
    if (this.#end.signal.aborted) process.nextTick(() => this.destroy());
    socket.on("data", ({ length }: Buffer) => {
      this.#received += length;
      if (this.#received > MAX_ANSWER_BYTES) this.#fail("the server's answer is too long");
    });
    catchPipeErrors(socket, () => this.#fail("the server does not speak the protocol of this database"));
  }

  #fail(reason: string): void {
    this.destroy(new NetworkError(reason, { unsent: false }));
  }
}

/** Subscribes with the first session, so that a node without these databases pays nothing. */
function context(): AsyncLocalStorage<(socket: Socket) => void> {
  if (adopters !== undefined) return adopters;
  const made = new AsyncLocalStorage<(socket: Socket) => void>();
  subscribe("net.client.socket", (message) => made.getStore()?.((message as { readonly socket: Socket }).socket));
  adopters = made;
  return made;
}

/** Cassandra's library pipes the socket into parsers that have no listener for errors, so garbage would end the process. */
function catchPipeErrors(source: Readable, listener: () => void): void {
  const pipe = source.pipe.bind(source);
  source.pipe = (destination, options) => {
    destination.on("error", listener);
    if (destination instanceof Readable) catchPipeErrors(destination, listener);
    return pipe(destination, options);
  };
}
