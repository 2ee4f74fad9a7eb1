/**
 * Turns time into a replica's ticks. A replica sleeps through the ticks at which nothing is due, and gets them at its
 * next turn. The ticks of a pause are not made up for: a pause of this process must not count as silence of the leader.
 */
import type { Replica } from "./replica.ts";

/** Timers count whole milliseconds, so they can ring this much too early. */
const EARLY_MS = 1;

type Ticked = Pick<Replica, "tick" | "sleptFor" | "ticksUntilDue" | "deadlineMs">;

export class Ticker {
  readonly #replica: Ticked;
  readonly #tickMs: number;
  #lastTickMs: number;
  /** The ticks from the last one to the next at which something is due. */
  #planned = 1;

  constructor(replica: Ticked, options: { readonly tickMs: number; readonly nowMs: number }) {
    this.#replica = replica;
    this.#tickMs = options.tickMs;
    this.#lastTickMs = options.nowMs;
  }

  /** Gives the replica the ticks that have passed. Call it before a turn. Returns how late the due tick is, or 0. */
  advance(nowMs: number): number {
    const elapsedMs = nowMs - this.#lastTickMs;
    const passed = Math.floor((elapsedMs + Math.min(EARLY_MS, this.#tickMs / 4)) / this.#tickMs);
    if (passed <= 0) return 0;
    if (passed < this.#planned) {
      this.#replica.sleptFor(passed);
      this.#lastTickMs += passed * this.#tickMs;
      return 0;
    }
    this.#replica.sleptFor(this.#planned - 1);
    this.#replica.tick();
    this.#lastTickMs = nowMs;
    return Math.max(0, elapsedMs - this.#planned * this.#tickMs);
  }

  /** Returns the monotonic time of the next turn if no event comes first. Call it after a turn. */
  plan(): number {
    this.#planned = this.#replica.ticksUntilDue;
    return Math.min(
      this.#lastTickMs + this.#planned * this.#tickMs,
      this.#replica.deadlineMs ?? Number.POSITIVE_INFINITY,
    );
  }
}
