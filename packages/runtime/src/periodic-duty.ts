import { asError } from "./errors.ts";
import type { Cancel, Timers } from "./timers.ts";

export interface PeriodicDutyOptions {
  readonly intervalMs: number;
  readonly timers: Pick<Timers, "every" | "after">;
}

/**
 * Work that a node does at an interval, and when it is asked to. Passes never overlap. A failed pass is reported to
 * `failed`, and the next one tries again.
 */
export abstract class PeriodicDuty {
  readonly #options: PeriodicDutyOptions;
  readonly #abort = new AbortController();
  #cancel: Cancel | undefined;
  #cancelSoon: Cancel | undefined;
  #looking: Promise<void> | undefined;
  /** True if another pass was requested during the running one. */
  #again = false;

  constructor(options: PeriodicDutyOptions) {
    this.#options = options;
  }

  /** Idempotent. */
  start(): void {
    if (this.#abort.signal.aborted) return;
    this.#cancel ??= this.#options.timers.every(this.#options.intervalMs, () => void this.look());
  }

  /** Resolves after a complete pass that began after this call. Never rejects. */
  look(): Promise<void> {
    if (this.#looking === undefined) this.#looking = this.#passes();
    else this.#again = true;
    return this.#looking;
  }

  /** Adds a pass after `delayMs`, unless one was added already or the duty was not started. */
  lookIn(delayMs: number): void {
    if (this.#cancel === undefined || this.signal.aborted) return;
    this.#cancelSoon ??= this.#options.timers.after(delayMs, () => {
      this.#cancelSoon = undefined;
      void this.look();
    });
  }

  /** Starts no further pass, aborts the running one and waits for it. Idempotent. */
  async close(): Promise<void> {
    this.#cancel?.();
    this.#cancelSoon?.();
    this.#abort.abort();
    await this.#looking;
  }

  /** Aborted by `close`. */
  protected get signal(): AbortSignal {
    return this.#abort.signal;
  }

  protected abstract pass(): Promise<void>;

  /** Receives the error of a pass, unless the duty is closing. */
  protected abstract failed(error: Error): void;

  async #passes(): Promise<void> {
    do {
      this.#again = false;
      await this.#guardedPass();
    } while (this.#again);
    // In the same turn as the check, so that no request falls between them.
    this.#looking = undefined;
  }

  async #guardedPass(): Promise<void> {
    if (this.signal.aborted) return;
    try {
      await this.pass();
    } catch (thrown) {
      if (!this.signal.aborted) this.failed(asError(thrown));
    }
  }
}
