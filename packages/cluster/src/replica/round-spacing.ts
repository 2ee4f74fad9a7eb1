/**
 * Decides how soon a round of reads may follow one that is still running. Between near nodes it never does: that would
 * halve the batches, which costs a busy processor more than the wait. Distance is judged by the fastest recent round,
 * because a busy processor delays many rounds, but not all.
 */

/** Rounds overlap if even the fastest recent one took this long. */
const DISTANT_MS = 4;
/** At most this many rounds start within the time of one. */
const ROUNDS_A_TRIP = 16;
/** Timers count whole milliseconds, and shorter gaps save nothing that a client notices. */
const LEAST_GAP_MS = 2;
/** The fastest round is forgotten by time. After a fixed number of rounds, a grown distance would show too late. */
const PERIOD_MS = 500;

export class RoundSpacing {
  /** The fastest rounds of the last two periods that had one. */
  #fastestMs = Number.POSITIVE_INFINITY;
  #fastestBeforeMs = Number.POSITIVE_INFINITY;
  #periodEndMs = Number.NEGATIVE_INFINITY;

  /** The least time between the starts of two rounds that overlap. It is infinite if none may, as before the first answer. */
  get gapMs(): number {
    const tripMs = Math.min(this.#fastestMs, this.#fastestBeforeMs);
    return tripMs < DISTANT_MS ? Number.POSITIVE_INFINITY : Math.max(LEAST_GAP_MS, tripMs / ROUNDS_A_TRIP);
  }

  /** Records a round that has got its own answer. */
  answered({ askedAtMs }: { readonly askedAtMs: number }, nowMs: number): void {
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + PERIOD_MS;
      this.#fastestBeforeMs = this.#fastestMs;
      this.#fastestMs = Number.POSITIVE_INFINITY;
    }
    this.#fastestMs = Math.min(this.#fastestMs, nowMs - askedAtMs);
  }
}
