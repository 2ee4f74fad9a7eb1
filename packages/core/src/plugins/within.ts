import type { Timers } from "@strongroom/runtime";

/** Settles like `work`, or resolves to undefined after `ms`. The work goes on. */
export function within<T>(timers: Pick<Timers, "after">, ms: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = timers.after(ms, () => resolve(undefined));
    work.finally(cancel).then(resolve, reject);
  });
}
