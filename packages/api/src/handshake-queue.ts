/**
 * Orders the TLS handshakes of a burst of connections. Node accepts one connection in a turn of the event loop, so a client
 * behind the burst would wait in the kernel's queue for all its handshakes. Here accepting goes first, and addresses alternate.
 * A client that waits long knocks, to learn whether the node is alive (ADR 95).
 */
import type { Server, Socket } from "node:net";
import { BUSY, KNOCK } from "@strongroom/network/knock";
import type { Clock, Timers } from "@strongroom/runtime";
import { clientAddress } from "./client-address.ts";

/** The time for which a handshake gives way to new connections. */
const ACCEPTING_MS = 4;
/**
 * So many turns in a row with a new connection mean that the kernel's queue is long. A handshake then gives way to as many
 * connections, however long the turns take. Otherwise the work of each would delay all that are behind it, knocks too.
 */
const BURST_TURNS = 16;
/** A connection without a first byte takes its place after this time, so that the time limit of its handshake begins. */
const SILENT_MS = 1000;

interface Line {
  /** The functions that start the handshakes of one address, oldest first. */
  readonly starts: (() => void)[];
  takesOldest: boolean;
}

export class HandshakeQueue {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #timers: Pick<Timers, "after" | "immediate">;
  /** Maps each address to its waiting handshakes. The first entry is served next. */
  readonly #lines = new Map<string, Line>();
  #isBusy = false;
  #hasAccepted = false;
  /** The turns in a row that had a new connection. */
  #acceptingTurns = 0;
  #startedMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">, timers: Pick<Timers, "after" | "immediate">) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Inserts itself before the current `connection` listeners of a TLS server. Later listeners get each socket at once. */
  attach(server: Server): void {
    const listeners = server.listeners("connection") as ((socket: Socket) => void)[];
    server.removeAllListeners("connection").on("connection", (socket: Socket) => {
      const abandon = (): void => void socket.destroy();
      socket.on("error", abandon);
      const address = clientAddress(socket.remoteAddress);
      const start = (): void => {
        if (socket.destroyed) return;
        for (const listener of listeners) listener.call(server, socket);
        socket.off("error", abandon);
      };
      if (this.#isBusy) this.#screen(socket, () => this.#enter(address, start));
      else this.add(address, start);
    });
  }

  /** Calls `start` at once, unless the last turn had a connection too or handshakes wait. */
  add(address: string, start: () => void): void {
    this.#hasAccepted = true;
    this.#enter(address, start);
  }

  /** Waits for the connection's first bytes. Answers a knock if handshakes wait, and otherwise calls `enter`. */
  #screen(socket: Socket, enter: () => void): void {
    this.#hasAccepted = true;
    const look = (): void => {
      cancel();
      socket.off("readable", look);
      const first = socket.read() as Buffer | null;
      if (first?.equals(KNOCK) === true && this.#lines.size > 0) {
        socket.end(BUSY, () => socket.destroy());
        return;
      }
      if (first !== null) socket.unshift(first);
      enter();
    };
    const cancel = this.#timers.after(SILENT_MS, look);
    socket.once("close", cancel).on("readable", look);
  }

  #enter(address: string, start: () => void): void {
    if (this.#isBusy) {
      const line = this.#lines.getOrInsertComputed(address, () => ({ starts: [], takesOldest: false }));
      line.starts.push(start);
      return;
    }
    this.#isBusy = true;
    this.#startedMs = this.#clock.monotonicMs();
    this.#timers.immediate(() => this.#turn());
    start();
  }

  #turn(): void {
    const turns = this.#hasAccepted ? this.#acceptingTurns + 1 : 0;
    this.#acceptingTurns = turns;
    const isDue = this.#clock.monotonicMs() - this.#startedMs >= ACCEPTING_MS;
    if (turns === 0 || (isDue && (turns < BURST_TURNS || turns % BURST_TURNS === 0))) this.#startNext();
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
