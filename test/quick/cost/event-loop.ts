/**
 * Runs code that uses both virtual time and real files, in the same order in every run. A virtual timer fires only when no
 * file or table operation is in progress. The process must have one thread in its pool, so that those finish in order.
 */
import { createHook } from "node:async_hooks";
import { assert } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";

/** The types of the asynchronous resources that the thread pool serves. */
const POOLED = /^(?:FSREQ|FILEHANDLECLOSEREQ|classic_level)/;
const TIMEOUT_MS = 60_000;

export class EventLoop {
  /** It starts in the past, so that no real file ever looks old. */
  readonly time = new VirtualTime(Date.UTC(2020, 0, 1));
  readonly #inProgress = new Set<number>();

  constructor() {
    assert(process.env["UV_THREADPOOL_SIZE"] === "1", "the thread pool has one thread");
    const { time } = this;
    // The table's checks of its files do not take their clock by constructor.
    Object.assign(nodeClock, { monotonicMs: time.monotonicMs.bind(time), wallMs: time.wallMs.bind(time) });
    Object.assign(nodeTimers, { after: time.after.bind(time), every: time.every.bind(time) });
    createHook({
      init: (id, type) => {
        if (POOLED.test(type)) this.#inProgress.add(id);
      },
      after: (id) => {
        this.#inProgress.delete(id);
      },
    }).enable();
  }

  /** Fires timers until `work` has settled. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    work.then(settle, settle);
    const endMs = this.time.monotonicMs() + TIMEOUT_MS;
    await this.#turnWhile(() => !isSettled && this.time.step(endMs));
    assert(isSettled, "the work ends within a minute of virtual time");
    return work;
  }

  /** Fires timers up to the monotonic time `endMs`. */
  async runTo(endMs: number): Promise<void> {
    assert(endMs >= this.time.monotonicMs(), "the work has kept to its schedule");
    await this.#turnWhile(() => this.time.step(endMs));
    this.time.advance(endMs - this.time.monotonicMs());
  }

  /** Uses callbacks, because promises are counted. */
  #turnWhile(step: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const turn = (): void => {
        if (this.#inProgress.size > 0 || step()) setImmediate(turn);
        else resolve();
      };
      setImmediate(turn);
    });
  }
}
