const AT_ONCE = 8;

/** Calls `work` for several items at a time. Throws the first error, after the calls under way. */
export async function forEachAtOnce<T>(
  items: AsyncIterable<T> | readonly T[],
  work: (item: T) => Promise<void>,
  atOnce: number = AT_ONCE,
): Promise<void> {
  const iterator = Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items.values();
  let stopped = false;
  const worker = async (): Promise<void> => {
    while (!stopped) {
      const { done, value } = await iterator.next();
      if (done === true) return;
      try {
        await work(value);
      } catch (error) {
        stopped = true;
        throw error;
      }
    }
  };
  const results = await Promise.allSettled(Array.from({ length: atOnce }, worker));
  const failure = results.find((result) => result.status === "rejected");
  if (failure !== undefined) throw failure.reason;
}
