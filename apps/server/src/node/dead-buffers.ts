/**
 * Frees the buffers of large requests and messages soon after their use. V8 lets up to 64 MiB of them gather in each
 * thread, and glibc cannot return that memory once longer-lived blocks lie between them.
 */
import { getHeapStatistics } from "node:v8";
import type { Clock, Timers } from "@strongroom/runtime";
import { collector } from "./collector.ts";

export interface ThreadBuffers {
  /** The memory of the thread's buffers, garbage included. */
  bytes(): number;
  /** Collects the young generation, which takes about a millisecond. */
  collect(): void;
}

export interface DeadBufferParts {
  readonly clock: Clock;
  readonly timers: Timers;
  /** A port that gets messages whenever the thread has work. */
  readonly port: { on(event: "message", listener: () => void): unknown };
}

const BUSY_INTERVAL_MS = 100;
const QUIET_INTERVAL_MS = 1_000;
/** Small requests seldom leave this much between two of V8's own collections. */
const GROWTH_BYTES = 4 * 1024 * 1024;

/** Looks up to ten times a second while messages arrive, and otherwise once. */
export function freeDeadBuffers(
  { clock, timers, port }: DeadBufferParts,
  buffers: ThreadBuffers = threadBuffers(),
): void {
  let lowestBytes = Number.POSITIVE_INFINITY;
  let lookedMs = Number.NEGATIVE_INFINITY;
  const look = (): void => {
    const nowMs = clock.monotonicMs();
    if (nowMs - lookedMs < BUSY_INTERVAL_MS) return;
    lookedMs = nowMs;
    const bytes = buffers.bytes();
    if (bytes <= lowestBytes + GROWTH_BYTES) lowestBytes = Math.min(lowestBytes, bytes);
    else {
      buffers.collect();
      lowestBytes = bytes;
    }
  };
  port.on("message", look);
  timers.every(QUIET_INTERVAL_MS, look);
}

function threadBuffers(): ThreadBuffers {
  const collect = collector();
  return { bytes: () => getHeapStatistics().external_memory, collect: () => collect("minor") };
}
