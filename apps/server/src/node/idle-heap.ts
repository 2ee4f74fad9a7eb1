/**
 * Returns the memory of an idle thread to the system. V8 keeps what loading the code or a burst of requests needed until
 * the next full collection, which a thread without requests may not reach for hours.
 */
import { performance } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Cancel, Timers } from "@strongroom/runtime";

export interface ThreadHeap {
  /** Share of the time since the last call in which the thread had work, from 0 to 1. */
  utilization(): number;
  /** Memory that the heap occupies, garbage and free space included. */
  committedBytes(): number;
  /** Blocks the thread for some tens of milliseconds, at the end of this turn. */
  collect(): void;
}

const INTERVAL_MS = 15_000;
const IDLE_UTILIZATION = 0.1;
/** Less is not worth a collection. */
const GROWTH_BYTES = 6 * 1024 * 1024;

/** Looks every 15 seconds until the returned function is called. */
export function trimIdleHeap(timers: Timers, heap: ThreadHeap = threadHeap()): Cancel {
  /** Size when the heap was last trimmed. V8 releases most pages in the seconds after a collection. */
  let trimmedBytes: number | undefined = 0;
  return timers.every(INTERVAL_MS, () => {
    if (heap.utilization() > IDLE_UTILIZATION) return;
    const bytes = heap.committedBytes();
    if (trimmedBytes === undefined) trimmedBytes = bytes;
    else if (bytes > trimmedBytes + GROWTH_BYTES) {
      heap.collect();
      trimmedBytes = undefined;
    }
  });
}

/** The heap of the calling thread. */
export function threadHeap(): ThreadHeap {
  // Contexts that are created from now on offer the collection. The flag belongs to all threads, so it stays set.
  setFlagsFromString("--expose-gc");
  let last = performance.eventLoopUtilization();
  return {
    utilization() {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, last);
      last = now;
      return utilization;
    },
    committedBytes: () => getHeapStatistics().total_physical_size,
    collect() {
      // Without a live tick, V8 discards the shape of Node's tick objects, and `nextTick` stays four times slower.
      process.nextTick(() => (runInNewContext("globalThis.gc") as (() => void) | undefined)?.());
    },
  };
}
