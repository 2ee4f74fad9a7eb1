/** The pace of a transfer's requests to one server. It keeps to a rate, and slows down when the server says so. */
import { type Clock, sleep, type Timers } from "@strongroom/runtime";

const RATE_MIN = 0.2;
const FIRST_PAUSE_MS = 1000;
const PAUSE_MS_MAX = 15_000;
/** A server that has refused every request for this long counts as unavailable. */
const PATIENCE_MS = 600_000;
/** The rate rises by a tenth after each period without a refusal. */
const RECOVERY_MS = 30_000;

export class Pace {
  readonly #time: { readonly clock: Clock; readonly timers: Timers };
  readonly #limit: number;
  #rate: number;
  #nextMs = 0;
  #changedMs = 0;
  /** Counts the pauses. The requests that were under way when one began are refused for the same reason. */
  #turn = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #refusedSinceMs: number | undefined;
  /** The times of the responses of the last second that were no refusals. */
  readonly #acceptedMs: number[] = [];

  /** `rate`: requests a second; 0 for no limit. */
  constructor(rate: number, time: { readonly clock: Clock; readonly timers: Timers }) {
    this.#time = time;
    this.#limit = rate === 0 ? Number.POSITIVE_INFINITY : rate;
    this.#rate = this.#limit;
  }

  /** Waits until a request may be sent. Returns the value for `refused`. */
  async awaitTurn(): Promise<number> {
    for (;;) {
      const turn = this.#turn;
      const nowMs = this.#time.clock.monotonicMs();
      const startMs = Math.max(nowMs, this.#nextMs);
      this.#nextMs = startMs + 1000 / this.#rate;
      if (startMs > nowMs) await sleep(this.#time.timers, startMs - nowMs);
      if (turn === this.#turn) return turn;
    }
  }

  accepted(): void {
    const nowMs = this.#time.clock.monotonicMs();
    this.#acceptedMs.push(nowMs);
    while ((this.#acceptedMs[0] ?? nowMs) < nowMs - 1000) this.#acceptedMs.shift();
    if (nowMs - this.#changedMs < RECOVERY_MS) return;
    this.#rate = Math.min(this.#limit, this.#rate * 1.1);
    this.#changedMs = nowMs;
  }

  /** Pauses all requests after the status 429. Returns false if the server has refused them for too long. */
  refused(turn: number, retryAfterMs = 0): boolean {
    if (turn !== this.#turn) return true;
    this.#turn++;
    const nowMs = this.#time.clock.monotonicMs();
    // A quota may block a client for a while. Refusals during that time say nothing about the rate.
    if (this.#acceptedMs.length > 0 || this.#refusedSinceMs === undefined) {
      const reached = this.#acceptedMs.splice(0).length || 2;
      this.#rate = Math.max(RATE_MIN, Math.min(this.#rate, reached) / 2);
      this.#pauseMs = FIRST_PAUSE_MS;
      this.#refusedSinceMs = nowMs;
    } else this.#pauseMs = Math.min(PAUSE_MS_MAX, 2 * this.#pauseMs);
    this.#nextMs = nowMs + Math.max(this.#pauseMs, Math.min(retryAfterMs, PATIENCE_MS));
    this.#changedMs = this.#nextMs;
    return nowMs - this.#refusedSinceMs < PATIENCE_MS;
  }
}
