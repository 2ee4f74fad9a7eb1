/**
 * Runs `scrubPass` in the background: soon after the start, then every hour. It uses a small share of one core, in
 * slices of a fraction of a millisecond, so that it never holds up the replica's loop. The table's image exists as long
 * as a pass, and so does the disk space of rows deleted meanwhile.
 */
import { asError, type Cancel, type Clock, sleep, type Timers } from "@strongroom/runtime";
import { type Table, TableOpenError } from "@strongroom/storage";
import type { KeyScan } from "../state/key-filter.ts";
import { type ScrubResult, scrubPass } from "./scrub-pass.ts";

export interface ScrubberOptions {
  /** The time from the start to the first pass. */
  readonly delayMs: number;
  /** The time from the end of one pass to the start of the next. */
  readonly intervalMs: number;
  /** Share of one core, between 0 and 1. */
  readonly share: number;
}

/**
 * A compaction gives damaged rows valid checksums, and then only a pass finds them; hence soon and often.
 * A pass over 300,000 small rows, or over 1 GB of large ones, takes 4 to 6 s of one core.
 */
export const DEFAULT_SCRUB: ScrubberOptions = { delayMs: 10_000, intervalMs: 3_600_000, share: 0.05 };

export interface ScrubberParts {
  readonly clock: Clock;
  readonly timers: Timers;
  /** The table to check. */
  readonly table: () => Pick<Table, "image">;
  /** Receives the keys of that table. */
  readonly keyScan?: () => KeyScan;
  readonly onResult: (result: ScrubResult) => void;
  /** The disk had no room for the check; it will be repeated. */
  readonly onPutOff: (error: TableOpenError) => void;
  /** A row could not be read. */
  readonly onError: (error: Error) => void;
}

/** Ends a pass that was stopped. */
class Stopped extends Error {}

interface Pass {
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

export class Scrubber {
  readonly #options: ScrubberOptions;
  readonly #parts: ScrubberParts;
  #cancel: Cancel = () => {};
  #pass: Pass | undefined;
  #lastEndMs = Number.NEGATIVE_INFINITY;

  constructor(options: ScrubberOptions, parts: ScrubberParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** Schedules the first pass, also after `stop`. */
  start(): void {
    this.#plan(this.#options.delayMs);
  }

  /** A row could not be read: starts a pass now, unless one is running or has just finished. */
  hurry(): void {
    if (this.#pass !== undefined) return;
    this.#plan(Math.max(0, this.#lastEndMs + this.#options.delayMs - this.#parts.clock.monotonicMs()));
  }

  /** Resolves when no table is in use any more. Idempotent. */
  async stop(): Promise<void> {
    this.#cancel();
    const pass = this.#pass;
    if (pass === undefined) return;
    pass.stop.abort();
    await pass.ended;
  }

  #plan(delayMs: number): void {
    this.#cancel();
    this.#cancel = this.#parts.timers.after(delayMs, () => this.#begin());
  }

  #begin(): void {
    const ended = Promise.withResolvers<void>();
    const pass: Pass = { stop: new AbortController(), ended: ended.promise };
    this.#pass = pass;
    const { delayMs, intervalMs } = this.#options;
    void this.#run(pass).then((looked) => {
      this.#pass = undefined;
      this.#lastEndMs = this.#parts.clock.monotonicMs();
      ended.resolve();
      if (!pass.stop.signal.aborted) this.#plan(looked ? intervalMs : delayMs);
    });
  }

  /** True if the pass was complete. Never rejects. */
  async #run(pass: Pass): Promise<boolean> {
    const { clock, timers, table, onResult, onPutOff, onError } = this.#parts;
    let sliceAtMs = clock.monotonicMs();
    const pause = async () => {
      const spentMs = clock.monotonicMs() - sliceAtMs;
      await sleep(timers, Math.max(1, spentMs * (1 / this.#options.share - 1)), pass.stop.signal);
      if (pass.stop.signal.aborted) throw new Stopped();
      sliceAtMs = clock.monotonicMs();
    };
    try {
      // Taken together with the table, which a snapshot may replace during the pass.
      const keys = this.#parts.keyScan?.();
      const image = await table().image();
      try {
        const result = await scrubPass(image, pause, keys);
        if (result !== undefined) onResult(result);
        return result !== undefined;
      } finally {
        await image.close();
      }
    } catch (error) {
      if (error instanceof TableOpenError) {
        onPutOff(error);
        return false;
      }
      if (!(error instanceof Stopped)) onError(asError(error));
      return true;
    }
  }
}
