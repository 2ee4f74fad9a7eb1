/** A machine's two clocks: a monotonic one, slightly fast or slow, and a wall clock that people and daemons set. */
import type { Instant } from "@strongroom/cluster";
import type { VirtualTime } from "./virtual-time.ts";

/** The true time at the start of a simulation. */
export const WALL_START_MS: number = Date.UTC(2030, 0, 1);

export class MachineClock {
  readonly #time: VirtualTime;
  /** The speed of the monotonic clock; 1 is correct. */
  rate = 1;
  /** The error of the wall clock. */
  wallOffsetMs = 0;
  #frozenMs = 0;

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  monotonicMs(): number {
    return (this.#time.now - this.#frozenMs) * this.rate;
  }

  wallMs(): number {
    return WALL_START_MS + this.#time.now + this.wallOffsetMs;
  }

  /** Changes the speed of the monotonic clock from now on, without a jump. */
  setRate(rate: number): void {
    this.#frozenMs = this.#time.now - this.monotonicMs() / rate;
    this.rate = rate;
  }

  /** The machine was suspended for this long: its monotonic clock did not advance. */
  suspended(ms: number): void {
    this.#frozenMs += ms;
  }

  instant(): Instant {
    return { monotonicMs: this.monotonicMs(), wallMs: this.wallMs() };
  }
}
