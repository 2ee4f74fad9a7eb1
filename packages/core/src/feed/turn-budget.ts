/** Spreads work over turns of the event loop, in order of arrival, so that requests are served in between. */
import type { Timers } from "@strongroom/runtime";

export class TurnBudget {
  readonly #timers: Pick<Timers, "immediate">;
  readonly #perTurn: number;
  readonly #queue: { readonly cost: number; readonly resolve: () => void }[] = [];
  #left: number;

  constructor(timers: Pick<Timers, "immediate">, perTurn: number) {
    this.#timers = timers;
    this.#perTurn = perTurn;
    this.#left = perTurn;
  }

  /** Resolves when work of this cost may run; undefined if it may run at once. */
  spend(cost: number): Promise<void> | undefined {
    if (this.#left > 0) {
      this.#left -= cost;
      return undefined;
    }
    if (this.#queue.length === 0) this.#timers.immediate(() => this.#nextTurn());
    return new Promise((resolve) => this.#queue.push({ cost, resolve }));
  }

  #nextTurn(): void {
    this.#left = this.#perTurn;
    while (this.#left > 0) {
      const next = this.#queue.shift();
      if (next === undefined) return;
      this.#left -= next.cost;
      next.resolve();
    }
    if (this.#queue.length > 0) this.#timers.immediate(() => this.#nextTurn());
  }
}
