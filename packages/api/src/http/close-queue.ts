/** Spreads the closing of connections over turns of the event loop. One client can end hundreds of them at once. */
import type { Timers } from "@strongroom/runtime";

/** Each takes about half a millisecond. Node accepts one connection in a turn, so the queue keeps up. */
const CLOSES_A_TURN = 4;

export class CloseQueue {
  readonly #timers: Pick<Timers, "immediate">;
  readonly #waiting: (() => void)[] = [];
  #closesInTurn = 0;

  constructor(timers: Pick<Timers, "immediate">) {
    this.#timers = timers;
  }

  /** Calls `close` at once, unless this turn has had its share. */
  add(close: () => void): void {
    if (this.#closesInTurn === CLOSES_A_TURN) this.#waiting.push(close);
    else {
      if (this.#closesInTurn++ === 0) this.#timers.immediate(() => this.#turn());
      close();
    }
  }

  #turn(): void {
    this.#closesInTurn = 0;
    for (const close of this.#waiting.splice(0, CLOSES_A_TURN)) this.add(close);
  }
}
