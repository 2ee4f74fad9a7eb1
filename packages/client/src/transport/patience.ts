/** Waits longer for a node that is busy than for one that hangs (ADR 95). */
import type { Cancel, Timers } from "@strongroom/runtime";

/** No sign of life makes a client wait longer. */
export const LONGEST_WAIT_MS = 60_000;
/** A sign of life extends a shorter limit by this time, so that a fleet does not ask too often. */
const GRACE_MS_MIN = 5000;

export interface Patience {
  /** The longest wait without a sign of life. */
  readonly limitMs: number;
  /** The least time that each question gets, even beyond the limit. The first one is asked early to leave room for it. */
  readonly answerMs?: number;
  /** The longest wait with signs of life, unless the work ends by itself. */
  readonly longestMs?: number | undefined;
  /** Asks for a sign of life. Never rejects. */
  readonly isAlive: (signal: AbortSignal) => Promise<boolean>;
}

/** Calls `giveUp` when the limit has passed. After half of it, asks for a sign of life, with which the limit begins again. */
export function whileAlive(
  timers: Pick<Timers, "after">,
  { limitMs, answerMs = 0, longestMs, isAlive }: Patience,
  giveUp: () => void,
): Cancel {
  const graceMs = Math.max(limitMs, GRACE_MS_MIN);
  let cancelWait: Cancel;
  const cancel = (): void => {
    cancelWait();
    cancelLongest?.();
  };
  const end = (): void => {
    cancel();
    giveUp();
  };
  const wait = (pauseMs: number, ms: number): void => {
    const ask = async (): Promise<void> => {
      const asking = new AbortController();
      const cancelLimit = timers.after(Math.max(ms - pauseMs, answerMs), end);
      cancelWait = () => {
        cancelLimit();
        asking.abort();
      };
      if (!(await isAlive(asking.signal)) || asking.signal.aborted) return;
      cancelLimit();
      wait(graceMs / 2, graceMs);
    };
    cancelWait = timers.after(pauseMs, () => void ask());
  };
  const cancelLongest = longestMs === undefined ? undefined : timers.after(longestMs, end);
  wait(Math.min(limitMs / 2, Math.max(limitMs / 3, limitMs - answerMs)), limitMs);
  return cancel;
}
