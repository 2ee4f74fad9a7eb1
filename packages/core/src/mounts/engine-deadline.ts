/** Bounds the work of an engine at another system, which may hang. */
import { endingIn, LogicalError, OUTSIDE_LIMIT_MS } from "@strongroom/logical";
import { type Clock, type Timers, untilAborted } from "@strongroom/runtime";

export interface EngineDeadline {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Monotonic. */
  readonly deadlineMs: number;
  /** The signal of the client's connection. */
  readonly signal: AbortSignal | undefined;
}

/** The external system may still be working. */
export class EngineTimeoutError extends LogicalError {
  constructor() {
    super("external_error", "the external system did not answer in time");
  }
}

/** The monotonic time at which work for a request is aborted that starts now. */
export function engineDeadlineMs(nowMs: number, request: { readonly deadlineMs: number }): number {
  return Math.min(request.deadlineMs, nowMs + OUTSIDE_LIMIT_MS);
}

/**
 * Runs `work` with a signal that is aborted at the deadline, at the limit, and when the client disconnects. Throws
 * `EngineTimeoutError` then, whether `work` has ended or not.
 */
export async function withDeadline<T>(
  { clock, timers, deadlineMs, signal }: EngineDeadline,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const limit = new AbortController();
  const nowMs = clock.monotonicMs();
  const leftMs = Math.max(0, engineDeadlineMs(nowMs, { deadlineMs }) - nowMs);
  const cancel = timers.after(leftMs, () => limit.abort());
  const limited = signal === undefined ? limit.signal : AbortSignal.any([signal, limit.signal]);
  try {
    return await untilAborted(work(endingIn(limited, leftMs)), limited, () => new EngineTimeoutError());
  } finally {
    cancel();
  }
}
