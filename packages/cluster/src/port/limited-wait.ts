/** A wait that a deadline or an abort signal can end early. */
import type { Clock, Timers } from "@strongroom/runtime";
import type { WaitOptions } from "@strongroom/storage";

export interface LimitedWait {
  isOpen(): boolean;
  /** Ends the wait. Returns true for the first caller only, which then settles the promise. */
  close(): boolean;
}

/** Starts a wait of the store. Undefined if it was rejected at once. */
export type Limit = (
  options: WaitOptions,
  reject: WaitEnds["reject"],
  atDeadline: () => Error,
) => LimitedWait | undefined;

export interface WaitEnds {
  /** Called once, at the deadline: cleans up and returns the error for the waiting caller. */
  readonly atDeadline: () => Error;
  /** Works like `atDeadline`, when the signal is aborted. */
  readonly atAbort: (reason: unknown) => unknown;
  readonly reject: (error: unknown) => void;
}

/** Undefined if the signal was already aborted; the wait was then rejected with its reason. */
export function limitWait(
  options: WaitOptions,
  ends: WaitEnds,
  parts: { readonly clock: Clock; readonly timers: Timers },
): LimitedWait | undefined {
  const { signal } = options;
  if (signal?.aborted === true) {
    ends.reject(signal.reason);
    return undefined;
  }
  let open = true;
  const onAbort = () => {
    if (close()) ends.reject(ends.atAbort(signal?.reason));
  };
  const remainingMs = Math.max(0, options.deadlineMs - parts.clock.monotonicMs());
  const cancel = parts.timers.after(remainingMs, () => {
    if (close()) ends.reject(ends.atDeadline());
  });
  const close = () => {
    if (!open) return false;
    open = false;
    cancel();
    signal?.removeEventListener("abort", onAbort);
    return true;
  };
  signal?.addEventListener("abort", onAbort, { once: true });
  return { isOpen: () => open, close };
}
