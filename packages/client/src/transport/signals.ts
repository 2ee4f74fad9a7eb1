/** Helpers for abort signals. */
import { setMaxListeners } from "node:events";
import type { Cancel } from "@strongroom/runtime";
import { AbortedError } from "../errors.ts";
import { status } from "./grpc-status.ts";

/** Node runs longer timers at once. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1;

/** Calls `action` when `signal` aborts, or at once if it has. */
export function onAbort(signal: AbortSignal | undefined, action: () => void): Cancel {
  if (signal?.aborted) action();
  else signal?.addEventListener("abort", action, { once: true });
  return () => signal?.removeEventListener("abort", action);
}

/** Resolves when `signal` aborts, or at once if it has. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, () => resolve()));
}

/**
 * A controller that also aborts with any of `parents`. Abort it after use, to detach it from them. A controller with
 * `AbortSignal.any` costs twice as much, and many calls make one.
 */
export function linkedController(...parents: readonly (AbortSignal | undefined)[]): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  for (const parent of parents) {
    const detach = onAbort(parent, () => controller.abort(parent?.reason));
    onAbort(controller.signal, detach);
  }
  return controller;
}

export function throwIfAborted(address: string, signal: AbortSignal | undefined): void {
  if (signal === undefined || !signal.aborted) return;
  throw new AbortedError("the call was aborted", {
    code: "aborted",
    address,
    grpcStatus: status.CANCELLED,
    cause: signal.reason,
  });
}
