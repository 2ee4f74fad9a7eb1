/**
 * Frees the buffers of large requests and messages soon after their use. V8 lets up to 64 MiB of them gather in each
 * thread, and glibc cannot return that memory once longer-lived blocks lie between them.
 */
import { getHeapStatistics } from "node:v8";
import type { Cancel, Timers } from "@strongroom/runtime";
import { collector } from "./collector.ts";

export interface ThreadBuffers {
  /** The memory of the thread's buffers, garbage included. */
  bytes(): number;
  /** Collects the young generation, which takes about a millisecond. */
  collect(): void;
}

const INTERVAL_MS = 100;
/** Small requests seldom leave this much between two of V8's own collections. */
const GROWTH_BYTES = 4 * 1024 * 1024;

/** Looks ten times a second until the returned function is called. */
export function freeDeadBuffers(timers: Timers, buffers: ThreadBuffers = threadBuffers()): Cancel {
  let lowestBytes = Number.POSITIVE_INFINITY;
  return timers.every(INTERVAL_MS, () => {
    const bytes = buffers.bytes();
    if (bytes <= lowestBytes + GROWTH_BYTES) lowestBytes = Math.min(lowestBytes, bytes);
    else {
      buffers.collect();
      lowestBytes = bytes;
    }
  });
}

function threadBuffers(): ThreadBuffers {
  const collect = collector();
  return { bytes: () => getHeapStatistics().external_memory, collect: () => collect("minor") };
}
