/**
 * Slows a command down while many of its requests are denied, as those for a folder may be. A node only counts the refusals
 * of a source above 50 a second. Their paths would be missing from the audit trail, and searches would report a flood.
 */
import { type Clock, sleep, type Timers } from "@strongroom/runtime";

/** Leaves room for the requests that are under way. */
const REFUSALS_PER_PERIOD = 32;
const PERIOD_MS = 1000;

export class RefusalPace {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #timers: Timers;
  /** The times of the latest refusals, the oldest first. */
  readonly #timesMs: number[] = [];

  constructor({ clock, timers }: { readonly clock: Pick<Clock, "monotonicMs">; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Calls `send` once the latest refusals allow it. */
  async run<T extends { readonly status: number }>(send: () => Promise<T>): Promise<T> {
    for (let waitMs = this.#waitMs(); waitMs > 0; waitMs = this.#waitMs()) await sleep(this.#timers, waitMs);
    const response = await send();
    if (response.status === 403) this.#timesMs.push(this.#clock.monotonicMs());
    if (this.#timesMs.length > REFUSALS_PER_PERIOD) this.#timesMs.shift();
    return response;
  }

  #waitMs(): number {
    const oldestMs = this.#timesMs.at(-REFUSALS_PER_PERIOD);
    return oldestMs === undefined ? 0 : Math.ceil(oldestMs + PERIOD_MS - this.#clock.monotonicMs());
  }
}
