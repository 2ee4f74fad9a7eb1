/** Recognizes a deadlocked plugin, which still passes its health check. */
import { PluginError } from "./plugin-error.ts";

const TIMEOUTS_OF_A_HANG = 3;

/** Counts the timeouts since the last answer. Calls that waited at the same time count once, because one slow system delays them all. */
export class HangCount {
  #timeouts = 0;

  /** Read it before a call, for `isHang`. */
  get mark(): number {
    return this.#timeouts;
  }

  reset(): void {
    this.#timeouts = 0;
  }

  /** Counts the failure of a call. Returns true once, for the timeout that makes the plugin count as hanging. */
  isHang(error: unknown, mark: number): boolean {
    const isNewTimeout = error instanceof PluginError && error.reason === "timed_out" && this.#timeouts === mark;
    return isNewTimeout && ++this.#timeouts === TIMEOUTS_OF_A_HANG;
  }
}
