/** A pipe whose content is masked and then written to a stream of this process. */
import { closeSync, constants, openSync, readSync } from "node:fs";
import { Socket } from "node:net";
import type { Writable } from "node:stream";
import type { Masker } from "@strongroom/leaks/mask";
import type { Cancel } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";

const CHUNK_BYTES = 64 * 1024;
/** Linux lets a program enlarge a pipe to this size. */
const PIPE_BYTES_MAX = 1024 * 1024;
/** After this time without output, the end of a prompt is no longer held back. */
const PAUSE_MS = 30;
/** The time for which processes that the program has left behind can still write. */
const LINGER_MS = 1000;

export class MaskedPipe {
  /** The descriptor that the program writes to. */
  readonly input: number;
  /** Set if the target could not be written. The program then gets SIGPIPE at its next write. */
  error: NodeJS.ErrnoException | undefined;
  readonly #target: Writable;
  readonly #masker: Masker;
  readonly #descriptor: number;
  readonly #reader: Socket;
  readonly #buffer = Buffer.alloc(CHUNK_BYTES);
  readonly #closed = Promise.withResolvers<void>();
  #cancelRelease: Cancel | undefined;

  /** `path` names a FIFO, which the caller may remove afterwards. */
  constructor(path: string, target: Writable, masker: Masker) {
    this.#target = target;
    this.#masker = masker;
    this.#descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    this.input = openSync(path, constants.O_WRONLY);
    const onread = { buffer: this.#buffer, callback: (length: number) => this.#pass(length) };
    this.#reader = new Socket({ fd: this.#descriptor, readable: true, writable: false, onread });
    const failed = (error: Error): void => {
      this.error ??= error;
      this.#reader.destroy();
    };
    this.#reader.on("error", failed).on("close", () => this.#closed.resolve());
    // The usual listener would end this process at a broken pipe, and leave the program and its leases behind.
    target.removeAllListeners("error").on("error", failed);
    target.on("drain", () => this.#reader.resume());
    this.#reader.resume();
  }

  /** Resolves when all that the program has written has reached the target. Call it once, after the program's end. */
  async close(): Promise<void> {
    closeSync(this.input);
    const cancelLinger = nodeTimers.after(LINGER_MS, () => this.#abandon());
    await this.#closed.promise;
    cancelLinger();
    this.#cancelRelease?.();
    const rest = this.#masker.end();
    if (this.error !== undefined) return;
    const error = await new Promise<Error | null | undefined>((resolve) => {
      this.#target.write(rest, resolve);
    });
    this.error ??= error ?? undefined;
  }

  /** Returns false if reading must wait for the target. */
  #pass(length: number): boolean {
    this.#cancelRelease?.();
    this.#cancelRelease = nodeTimers.after(PAUSE_MS, () => void this.#write(this.#masker.release()));
    return this.#write(this.#masker.push(this.#buffer.subarray(0, length)));
  }

  #write(bytes: Buffer): boolean {
    return bytes.length === 0 || this.error !== undefined || this.#target.write(bytes);
  }

  /** Empties the pipe before closing it: a slow target may be the reason why it still holds output. */
  #abandon(): void {
    if (this.#reader.destroyed) return;
    try {
      for (let total = 0, length = 1; length > 0 && total < PIPE_BYTES_MAX; total += length) {
        length = readSync(this.#descriptor, this.#buffer);
        this.#pass(length);
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") this.error ??= error as Error;
    }
    this.#reader.destroy();
  }
}
