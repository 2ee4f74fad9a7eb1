/** Waits longer for a node that is busy than for one that hangs (ADR 95). */
import type { Cancel, Timers } from "@strongroom/runtime";

/** No sign of life makes a client wait longer. */
export const LONGEST_WAIT_MS = 60_000;
/** A sign of life extends a shorter limit by this time, so that a fleet does not ask too often. */
const GRACE_MS_MIN = 5000;

export interface Patience {
  /** The longest wait without a sign of life. */
  readonly limitMs: number;
  /** The longest wait with signs of life, unless the work ends by itself. */
  readonly longestMs?: number | undefined;
  /** Asks for a sign of life. Never rejects. */
  readonly isAlive: (signal: AbortSignal) => Promise<boolean>;
}

/** Calls `giveUp` when the limit has passed. After half of it, asks for a sign of life, with which the limit begins again. */
export function whileAlive(
  timers: Pick<Timers, "after">,
  { limitMs, longestMs, isAlive }: Patience,
  giveUp: () => void,
): Cancel {
  let cancelWait: Cancel;
  const cancel = (): void => {
    cancelWait();
    cancelLongest?.();
  };
  const end = (): void => {
    cancel();
    giveUp();
  };
  const wait = (ms: number): void => {
    const ask = async (): Promise<void> => {
      const asking = new AbortController();
      const cancelLimit = timers.after(ms / 2, end);
      cancelWait = () => {
        cancelLimit();
        asking.abort();
      };
      if (!(await isAlive(asking.signal)) || asking.signal.aborted) return;
      cancelLimit();
      wait(Math.max(limitMs, GRACE_MS_MIN));
    };
    cancelWait = timers.after(ms / 2, () => void ask());
  };
  const cancelLongest = longestMs === undefined ? undefined : timers.after(longestMs, end);
  wait(limitMs);
  return cancel;
}
