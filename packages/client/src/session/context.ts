/** The surroundings of work that outlives a single call: logins, renewals, watches and the cache. */

import { type Clock, type Entropy, type Random, sleep, type Timers } from "@strongroom/runtime";
import { unavailable } from "../transport/failure.ts";
import { status } from "../transport/grpc-status.ts";
import { linkedController, TIMER_MS_MAX, throwIfAborted } from "../transport/signals.ts";
import type { CallOptions } from "../types.ts";

export interface Context {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Timers that do not keep the process running. */
  readonly backgroundTimers: Pick<Timers, "after">;
  readonly random: Random;
  readonly entropy: Entropy;
  /** The default time limit of a call. */
  readonly deadlineMs: number;
  /** Aborts when the client is closed. */
  readonly closed: AbortSignal;
  /** Receives failures that no caller waits for. Work that is retried names its `task`, so that a cause is passed on once. */
  readonly report: (error: Error, task?: object) => void;
  /** Notes that a task has succeeded or ended, so that its causes count as new again. */
  readonly recovered?: (task: object) => void;
}

/** Waits for work that other callers may share. A deadline or signal ends this wait, not the work. */
export async function waitFor<T>(
  { timers }: Context,
  work: Promise<T>,
  { deadlineMs = TIMER_MS_MAX, signal }: CallOptions,
): Promise<T> {
  const waiting = linkedController(signal);
  const limit = async (): Promise<never> => {
    await sleep(timers, Math.min(deadlineMs, TIMER_MS_MAX), waiting.signal);
    throwIfAborted("", signal);
    throw unavailable("the call timed out", { address: "", grpcStatus: status.DEADLINE_EXCEEDED });
  };
  try {
    return await Promise.race([work, limit()]);
  } finally {
    waiting.abort();
  }
}

/** Waits in the background until a monotonic time, however far away, or until `signal` aborts. */
export async function sleepUntil(
  { clock, backgroundTimers }: Context,
  atMs: number,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted && clock.monotonicMs() < atMs) {
    await sleep(backgroundTimers, Math.min(Math.ceil(atMs - clock.monotonicMs()), TIMER_MS_MAX), signal);
  }
}
