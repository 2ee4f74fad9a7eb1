/**
 * Lets concurrent requests run stage by stage (ADR 22). The code of a whole request does not fit into a processor's caches,
 * but that of a stage does, so all requests after the first run it faster.
 */
import type { Timers } from "./timers.ts";

/** Awaiting it lets the other requests of the turn reach the same place first. No input or timer runs meanwhile. */
export const NEXT_STAGE: Promise<void> = Promise.resolve();

/** Starts the requests of one turn together. */
export class Cohort {
  readonly #timers: Timers;
  #gathered: Promise<void> | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Resolves for all callers of this turn, in their order, after pending input was read. */
  join(): Promise<void> {
    this.#gathered ??= new Promise((resolve) => {
      this.#timers.immediate(() => {
        this.#gathered = undefined;
        resolve();
      });
    });
    return this.#gathered;
  }
}
