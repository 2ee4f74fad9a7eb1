import type { Clock, Timers } from "@strongroom/runtime";

const REST_MAX_MS = 300_000;

/** Shares the result of work among its callers. After each run the work rests for a multiple of the time that it took. */
export class Rested<T> {
  /** The result of the last run that has ended. */
  last: T | undefined;
  readonly #work: () => Promise<T>;
  readonly #clock: Clock;
  readonly #factor: number;
  #result: Promise<T> | undefined;
  #restsUntilMs = Number.NEGATIVE_INFINITY;
  #tookMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock, factor: number, work: () => Promise<T>) {
    this.#work = work;
    this.#clock = clock;
    this.#factor = factor;
  }

  get(): Promise<T> {
    if (this.#result === undefined || this.#clock.monotonicMs() >= this.#restsUntilMs) this.#result = this.#run();
    return this.#result;
  }

  /** Works like `get`, but takes the last result if the work needs more than `patienceMs`. */
  async within(timers: Pick<Timers, "after">, patienceMs: number): Promise<T | undefined> {
    const patience = Promise.withResolvers<undefined>();
    const cancel = timers.after(patienceMs, () => patience.resolve(undefined));
    return (await Promise.race([this.get(), patience.promise]).finally(cancel)) ?? this.last;
  }

  async #run(): Promise<T> {
    const startMs = this.#clock.monotonicMs();
    this.#restsUntilMs = Number.POSITIVE_INFINITY;
    try {
      this.last = await this.#work();
      return this.last;
    } finally {
      const endMs = this.#clock.monotonicMs();
      // One slow run may only show that the machine has stalled, and alerts must not be late after that.
      this.#restsUntilMs = endMs + Math.min(REST_MAX_MS, this.#factor * Math.min(endMs - startMs, this.#tookMs));
      this.#tookMs = endMs - startMs;
    }
  }
}
