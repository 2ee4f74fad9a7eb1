/**
 * Orders the TLS handshakes of a burst of connections. Node accepts one connection in a turn of the event loop, so a client
 * behind the burst would wait in the kernel's queue for all its handshakes. Here accepting goes first, and addresses alternate.
 */
import type { Server, Socket } from "node:net";
import type { Clock, Timers } from "@strongroom/runtime";
import { clientAddress } from "./client-address.ts";

/** The longest time for which a handshake gives way to new connections. */
const ACCEPTING_MS = 4;

interface Line {
  /** The functions that start the handshakes of one address, oldest first. */
  readonly starts: (() => void)[];
  takesOldest: boolean;
}

export class HandshakeQueue {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #timers: Pick<Timers, "immediate">;
  /** Maps each address to its waiting handshakes. The first entry is served next. */
  readonly #lines = new Map<string, Line>();
  #isBusy = false;
  #hasAccepted = false;
  #startedMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">, timers: Pick<Timers, "immediate">) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Inserts itself before the current `connection` listeners of a TLS server. Later listeners get each socket at once. */
  attach(server: Server): void {
    const listeners = server.listeners("connection") as ((socket: Socket) => void)[];
    server.removeAllListeners("connection").on("connection", (socket: Socket) => {
      const abandon = (): void => void socket.destroy();
      socket.on("error", abandon);
      this.add(clientAddress(socket.remoteAddress), () => {
        if (socket.destroyed) return;
        for (const listener of listeners) listener.call(server, socket);
        socket.off("error", abandon);
      });
    });
  }

  /** Calls `start` at once, unless the last turn had a connection too or handshakes wait. */
  add(address: string, start: () => void): void {
    this.#hasAccepted = true;
    if (this.#isBusy) {
      const line = this.#lines.get(address) ?? { starts: [], takesOldest: false };
      this.#lines.set(address, line);
      line.starts.push(start);
      return;
    }
    this.#isBusy = true;
    this.#startedMs = this.#clock.monotonicMs();
    this.#timers.immediate(() => this.#turn());
    start();
  }

  #turn(): void {
    if (!this.#hasAccepted || this.#clock.monotonicMs() - this.#startedMs >= ACCEPTING_MS) this.#startNext();
    this.#isBusy = this.#hasAccepted || this.#lines.size > 0;
    this.#hasAccepted = false;
    if (this.#isBusy) this.#timers.immediate(() => this.#turn());
  }

  /**
   * Takes the newest and the oldest connection of an address by turns. Many clients can share an address, and so one that
   * comes after a burst need not wait for it, while none waits for ever.
   */
  #startNext(): void {
    const [next] = this.#lines;
    if (next === undefined) return;
    const [address, line] = next;
    const start = line.takesOldest ? line.starts.shift() : line.starts.pop();
    line.takesOldest = !line.takesOldest;
    this.#lines.delete(address);
    if (line.starts.length > 0) this.#lines.set(address, line);
    this.#startedMs = this.#clock.monotonicMs();
    start?.();
  }
}
