import type { Clock } from "./clock.ts";
import type { Cancel, Timers } from "./timers.ts";

/** One timer for a deadline that changes. */
export class Alarm {
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };
  readonly #ring: () => void;
  #deadlineMs: number | undefined;
  #cancel: Cancel | undefined;

  constructor(parts: { readonly clock: Clock; readonly timers: Timers }, ring: () => void) {
    this.#parts = parts;
    this.#ring = () => {
      this.#deadlineMs = undefined;
      ring();
    };
  }

  /** Replaces the deadline, which is on the monotonic clock. Undefined switches the alarm off. */
  set(deadlineMs: number | undefined): void {
    if (deadlineMs === this.#deadlineMs) return;
    const { clock, timers } = this.#parts;
    this.#cancel?.();
    this.#deadlineMs = deadlineMs;
    this.#cancel =
      deadlineMs === undefined
        ? undefined
        : timers.after(Math.max(0, Math.ceil(deadlineMs - clock.monotonicMs())), this.#ring);
  }
}
