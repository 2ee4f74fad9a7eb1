const CLIENTS = 32;

/** Calls `make` for each index, with a bounded number of calls at once. Returns the results in order. */
export async function inParallel<T>(count: number, make: (index: number) => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  let next = 0;
  const client = async (): Promise<void> => {
    for (let index = next++; index < count; index = next++) results[index] = await make(index);
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return results;
}
