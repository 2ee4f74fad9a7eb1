/**
 * Returns the memory of an idle thread to the system. V8 keeps what loading the code or a burst of requests needed until
 * the next full collection, which a thread without requests may not reach for hours.
 */
import { performance } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import type { Cancel, Timers } from "@strongroom/runtime";
import { collector } from "./collector.ts";

export interface ThreadHeap {
  /** The growth that is worth a collection, after the first one. */
  readonly growthBytes?: number;
  /** Share of the time since the last call in which the thread had work, from 0 to 1. */
  utilization(): number;
  /** Memory that the heap and its buffers occupy, garbage and free space included. */
  committedBytes(): number;
  /** Blocks the thread for some tens of milliseconds, at the end of this turn. */
  collect(): void;
}

const INTERVAL_MS = 15_000;
const BUSY_UTILIZATION = 0.1;
const IDLE_UTILIZATION = 0.02;
/** A collection discards optimized code, so a thread with some work has so many intervals between two. */
const INTERVALS_WITH_WORK = 20;
/** Less is not worth a collection. */
const GROWTH_BYTES = 6 * 1024 * 1024;
const WORKER_GROWTH_BYTES = 32 * 1024 * 1024;
const USUAL_BUFFER_BYTES = 8 * 1024 * 1024;
/** Compacting a larger heap would pause its thread for too long. */
const COMPACTED_BYTES_MAX = 64 * 1024 * 1024;

/** Looks every 15 seconds until the returned function is called. */
export function trimIdleHeap(timers: Timers, heap: ThreadHeap = threadHeap()): Cancel {
  /** Size when the heap was last trimmed. V8 releases most pages in the seconds after a collection. */
  let trimmedBytes: number | undefined = 0;
  /** Size before that collection. Anything beyond it comes from a later burst. */
  let untrimmedBytes = 0;
  let growthBytes = GROWTH_BYTES;
  let intervals = INTERVALS_WITH_WORK;
  return timers.every(INTERVAL_MS, () => {
    intervals++;
    const utilization = heap.utilization();
    if (utilization > BUSY_UTILIZATION) return;
    const mayCollect = utilization <= IDLE_UTILIZATION || intervals >= INTERVALS_WITH_WORK;
    const bytes = heap.committedBytes();
    if (trimmedBytes === undefined) trimmedBytes = Math.min(bytes, untrimmedBytes);
    else if (mayCollect && bytes > trimmedBytes + growthBytes) {
      heap.collect();
      trimmedBytes = undefined;
      untrimmedBytes = bytes;
      growthBytes = heap.growthBytes ?? GROWTH_BYTES;
      intervals = 0;
    }
  });
}

/**
 * The heap of the calling thread, for one that must not pause without need. It counts only buffers, and only those
 * beyond what such a thread always has.
 */
export function heapOfBuffers(): ThreadHeap {
  const collect = collector();
  return {
    ...threadHeap(),
    committedBytes: () => getHeapStatistics().external_memory - USUAL_BUFFER_BYTES,
    collect: () => collect("major"),
  };
}

/** The heap of a worker, which has much compiled code to lose. Any burst fills the young generation, so that is left out. */
export function workerHeap(): ThreadHeap {
  const heap = threadHeap();
  const young = () => getHeapSpaceStatistics().find((space) => space.space_name === "new_space")?.physical_space_size;
  return { ...heap, growthBytes: WORKER_GROWTH_BYTES, committedBytes: () => heap.committedBytes() - (young() ?? 0) };
}

/** The heap of the calling thread. */
export function threadHeap(): ThreadHeap {
  const collect = collector();
  let last = performance.eventLoopUtilization();
  return {
    utilization() {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, last);
      last = now;
      return utilization;
    },
    committedBytes() {
      const { total_physical_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
      return heapBytes + bufferBytes;
    },
    collect: () => collect(getHeapStatistics().used_heap_size <= COMPACTED_BYTES_MAX ? "compacting" : "major"),
  };
}
