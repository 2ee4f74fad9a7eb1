/** Waits for conditions, including those in other processes, by polling. */

import { sleep } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { LocalError } from "./errors.ts";

const INTERVAL_MS = 25;

export class TimeoutError extends LocalError {}

/**
 * Polls `ask` and returns its first result that is not undefined. Throws the errors of `ask`, and `TimeoutError` after
 * `timeoutMs`.
 */
export async function waitFor<T>(
  what: string,
  timeoutMs: number,
  ask: () => Promise<T | undefined> | T | undefined,
): Promise<T> {
  const endMs = nodeClock.monotonicMs() + timeoutMs;
  for (;;) {
    const answer = await ask();
    if (answer !== undefined) return answer;
    if (nodeClock.monotonicMs() > endMs)
      throw new TimeoutError(`Timed out after ${timeoutMs / 1000} s waiting for ${what}.`);
    await pause(INTERVAL_MS);
  }
}

/** Resolves after `delayMs`, or at once when `signal` aborts. */
export function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  return sleep(nodeTimers, delayMs, signal);
}
