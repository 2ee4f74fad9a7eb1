/** A pipe whose content is masked and then written to a stream of this process. */

import type { Writable } from "node:stream";
import type { Masker } from "@strongroom/leaks/mask";
import { type OutputPipe, openOutputPipe } from "@strongroom/os/programs";
import type { Cancel } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";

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
  readonly #pipe: OutputPipe;
  #cancelRelease: Cancel | undefined;

  /** Throws errors of the system. */
  constructor(environment: NodeJS.ProcessEnv, target: Writable, masker: Masker) {
    this.#target = target;
    this.#masker = masker;
    this.#pipe = openOutputPipe(environment, (bytes) => this.#pass(bytes));
    this.input = this.#pipe.input;
    // The usual listener would end this process at a broken pipe, and leave the program and its leases behind.
    target.removeAllListeners("error").on("error", (error) => {
      this.error ??= error;
      this.#pipe.destroy();
    });
    target.on("drain", () => this.#pipe.resume());
  }

  /** Resolves when all that the program has written has reached the target. Call it once, after the program's end. */
  async close(): Promise<void> {
    this.#pipe.end();
    const cancelLinger = nodeTimers.after(LINGER_MS, () => this.#pipe.abandon());
    const failure = await this.#pipe.closed;
    this.error ??= failure;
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
  #pass(bytes: Buffer): boolean {
    this.#cancelRelease?.();
    this.#cancelRelease = nodeTimers.after(PAUSE_MS, () => void this.#write(this.#masker.release()));
    return this.#write(this.#masker.push(bytes));
  }

  #write(bytes: Buffer): boolean {
    return bytes.length === 0 || this.error !== undefined || this.#target.write(bytes);
  }
}
