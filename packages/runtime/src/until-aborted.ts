/** Settles like `work`, or rejects as soon as `signal` is aborted, by default with its reason. The work itself goes on. */
export function untilAborted<T>(
  work: Promise<T>,
  signal: AbortSignal,
  errorOf: () => Error = () => signal.reason as Error,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(errorOf());
    const settled = (): void => signal.removeEventListener("abort", abort);
    signal.addEventListener("abort", abort, { once: true });
    if (signal.aborted) abort();
    work.then(resolve, reject).finally(settled);
  });
}
