/** A stream connection that is opened when needed, with writes that have a time limit. */
import { connect, type NetConnectOpts, type Socket } from "node:net";
import type { Timers } from "@strongroom/runtime";
import { DeviceFailedError } from "../errors.ts";
import { inTime } from "./in-time.ts";

export class Connection {
  readonly #target: NetConnectOpts;
  readonly #timeoutMs: number;
  readonly #timers: Timers;
  #socket: Socket | undefined;
  #failure: Error | undefined;

  constructor(target: NetConnectOpts, timeoutMs: number, timers: Timers) {
    this.#target = target;
    this.#timeoutMs = timeoutMs;
    this.#timers = timers;
  }

  /** Resolves when the kernel has all of `bytes`. Connects first if necessary. */
  async write(bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    const socket = this.#socket ?? (await this.#within(signal, () => this.#connect()));
    await this.#within(
      signal,
      () =>
        new Promise<void>((resolve, reject) => {
          if (socket.destroyed) reject(new DeviceFailedError("the peer closed the connection"));
          socket.write(bytes, (error) => (error === undefined || error === null ? resolve() : reject(error)));
        }),
    );
  }

  takeFailure(): Error | undefined {
    const failure = this.#failure;
    this.#failure = undefined;
    return failure;
  }

  drop(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
  }

  #connect(): Promise<Socket> {
    const socket = connect(this.#target);
    this.#socket = socket;
    // Incoming data is read and ignored, so that the connection's end is noticed.
    socket.resume();
    socket.once("end", () => socket.destroy());
    return new Promise((resolve, reject) => {
      socket.once("connect", () => resolve(socket));
      socket.on("error", (error) => {
        this.#failure = error;
        reject(error);
      });
      socket.once("close", () => {
        if (this.#socket === socket) this.#socket = undefined;
        reject(new DeviceFailedError("the peer closed the connection"));
      });
    });
  }

  async #within<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    try {
      return await inTime(work, { timers: this.#timers, timeoutMs: this.#timeoutMs, signal });
    } catch (error) {
      this.drop();
      throw error;
    }
  }
}
