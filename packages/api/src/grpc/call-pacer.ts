/**
 * Paces the start of gRPC calls by address and connection, because their tokens are not checked yet. One read from a
 * connection can bring hundreds of calls. Calls that start in small groups also reach their later stages in small groups.
 */
import { Turns } from "@strongroom/core";
import type { Clock, Metrics, Timers } from "@strongroom/runtime";

/** The least charge for the start of each kind of call. That of a stream covers its first message. */
export const START_MS = { batched: 0.03, unary: 0.06, stream: 0.5 } as const;
/** The checks of a call's token follow in a later turn, and take about as long as its start. */
const UNTIMED_FACTOR = 2;
/** A client can cancel calls that wait and send new ones, so only this bounds their memory. Further calls start at once. */
const WAITING_MAX = 4096;

interface Peer {
  readonly remoteAddress: string;
  readonly remotePort: number;
}

export class CallPacer {
  readonly #clock: Clock;
  readonly #turns: Turns;
  #waiting = 0;

  constructor(clock: Clock, timers: Timers, metrics: Metrics) {
    this.#clock = clock;
    this.#turns = new Turns(clock, timers, metrics);
  }

  /**
   * Runs `start` and charges its time, at least `leastMs`. Returns a promise if that waits for a later turn of the event
   * loop, because the peer's address has used up this one.
   */
  start({ remoteAddress, remotePort }: Peer, leastMs: number, start: () => void): Promise<void> | undefined {
    const account = { tenant: remoteAddress, client: String(remotePort) };
    const timed = (): void => {
      const startMs = this.#clock.monotonicMs();
      start();
      this.#turns.spend(account, Math.max(leastMs, UNTIMED_FACTOR * (this.#clock.monotonicMs() - startMs)));
    };
    if (this.#turns.isBusy(account) && this.#waiting < WAITING_MAX) {
      this.#waiting++;
      return this.#turns.wait(account, () => {
        this.#waiting--;
        timed();
      });
    }
    timed();
    return undefined;
  }
}
