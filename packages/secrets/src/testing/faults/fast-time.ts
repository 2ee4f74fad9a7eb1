/** Puts the limits and pauses of calls on virtual time, while their sockets stay real. */
import { AsyncLocalStorage } from "node:async_hooks";
import { clearImmediate, setImmediate } from "node:timers";
import { setTimeout as sleep } from "node:timers/promises";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { vi } from "vitest";

/** A shorter timer is a pause between two calls, and a longer one a limit or a schedule. */
const PAUSE_MS = 20_000;

/** The virtual time of earlier instances. A client may remember a pause from then, so the clock must not go back. */
let skippedMs = 0;

/**
 * A pause of the work in `run` ends at once. A limit ends only when such pauses or a hang have used it up. Other pauses
 * stay real: a loop that an earlier test file has left behind would use up every limit while a key is generated.
 */
export class FastTime {
  readonly #time = new VirtualTime();
  readonly #context = new AsyncLocalStorage<true>();
  readonly #spies: readonly { mockRestore(): void }[];

  constructor() {
    const time = this.#time;
    const realMs = nodeClock.monotonicMs.bind(nodeClock);
    const realAfter = nodeTimers.after.bind(nodeTimers);
    this.#spies = [
      vi.spyOn(nodeClock, "monotonicMs").mockImplementation(() => realMs() + skippedMs + time.monotonicMs()),
      vi.spyOn(AbortSignal, "timeout").mockImplementation((delayMs) => {
        const limit = new AbortController();
        time.after(delayMs, () =>
          limit.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError")),
        );
        return limit.signal;
      }),
      vi.spyOn(nodeTimers, "after").mockImplementation((delayMs, callback) => {
        if (delayMs >= PAUSE_MS) return time.after(delayMs, callback);
        if (this.#context.getStore() === undefined) return realAfter(delayMs, callback);
        const pause = setImmediate(() => {
          time.advance(delayMs);
          callback();
        });
        return () => clearImmediate(pause);
      }),
    ];
  }

  run<T>(work: () => T): T {
    return this.#context.run(true, work);
  }

  advance(durationMs: number): void {
    this.#time.advance(durationMs);
  }

  /** Waits for `work`. While `isHanging`, the limits end one by one. */
  async through(work: Promise<unknown>, isHanging: () => boolean): Promise<void> {
    const ended = work.then(() => true);
    while (!(await Promise.race([ended, sleep(2, false)]))) {
      if (!isHanging()) continue;
      this.#time.step(Infinity);
      // The client closes its connection, and the proxy must see that before the next limit ends.
      for (let turn = 0; turn < 3; turn++) await sleep(1);
    }
  }

  restore(): void {
    skippedMs += this.#time.monotonicMs();
    for (const spy of this.#spies) spy.mockRestore();
  }
}
