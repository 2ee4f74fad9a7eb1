/** Finds the time until which a check of access holds if no row changes. Each part that compares with the clock notes its end. */
import type { Transaction } from "@strongroom/storage";

const listeners = new WeakMap<Transaction, (endMs: number) => void>();

/** Notes that what the transaction has read ends at this log time. Undefined and 0 mean never. */
export function noteEnd(tx: Transaction, endMs: number | undefined): void {
  if (endMs !== undefined && endMs !== 0) listeners.get(tx)?.(endMs);
}

/** Calls `listener` with each end that is noted for the transaction. */
export function onEnd(tx: Transaction, listener: (endMs: number) => void): void {
  listeners.set(tx, listener);
}
