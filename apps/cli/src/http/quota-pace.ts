/** Lets a command with many requests wait for a rate limit, so that it does not stop halfway. */
import type { ApiResponse } from "@strongroom/client/commands";
import { sleep, type Timers } from "@strongroom/runtime";

const TOO_MANY_REQUESTS = 429;
const PAUSE_MS_MAX = 600_000;
/** A change that exceeds the limit by itself never passes, and neither does a request beyond a lease count. */
const FRUITLESS_PAUSES_MAX = 5;

type Answer = Pick<ApiResponse, "status" | "refusal">;

export class QuotaPace {
  readonly #timers: Timers;
  readonly #warn: (text: string) => void;
  /** All requests share a pause, because those that were under way when it began are refused for the same reason. */
  #pause: Promise<void> | undefined;
  /** The pauses since the server last took a request. */
  #fruitlessPauses = 0;
  #hasWarned = false;

  constructor({ timers, warn }: { readonly timers: Timers; readonly warn: (text: string) => void }) {
    this.#timers = timers;
    this.#warn = warn;
  }

  /** Repeats `send` after each `Retry-After` of the status 429. Returns that refusal if waiting is of no use. */
  async run<T extends Answer>(send: () => Promise<T>): Promise<T> {
    for (;;) {
      await this.#pause;
      const response = await send();
      if (response.status !== TOO_MANY_REQUESTS) {
        this.#fruitlessPauses = 0;
        return response;
      }
      const pauseMs = response.refusal?.retryAfterMs;
      if (pauseMs === undefined || pauseMs > PAUSE_MS_MAX) return response;
      if (this.#pause === undefined && this.#fruitlessPauses >= FRUITLESS_PAUSES_MAX) return response;
      this.#pause ??= this.#wait(pauseMs);
    }
  }

  async #wait(pauseMs: number): Promise<void> {
    if (!this.#hasWarned) this.#warn("The server limits the rate of requests, so this command takes longer.");
    this.#hasWarned = true;
    this.#fruitlessPauses++;
    await sleep(this.#timers, pauseMs);
    this.#pause = undefined;
  }
}
