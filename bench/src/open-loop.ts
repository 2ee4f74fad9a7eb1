import { setTimeout as sleep } from "node:timers/promises";

export interface Arrivals {
  /** The time from one arrival to the next. */
  readonly gapMs: () => number;
  readonly seconds: number;
}

/**
 * Calls `arrive` on a schedule that does not depend on how long the calls take, and resolves when all have ended.
 * A latency counts from `dueMs`, so that it includes any time by which this process was late. `arrive` must not reject.
 */
export async function openLoop({ gapMs, seconds }: Arrivals, arrive: (dueMs: number) => Promise<void>): Promise<void> {
  const running = new Set<Promise<void>>();
  const startMs = performance.now();
  for (let dueMs = startMs; dueMs < startMs + seconds * 1000; dueMs += gapMs()) {
    while (performance.now() < dueMs) await sleep(Math.max(1, dueMs - performance.now()));
    const call: Promise<void> = arrive(dueMs).finally(() => running.delete(call));
    running.add(call);
  }
  await Promise.all(running);
}
