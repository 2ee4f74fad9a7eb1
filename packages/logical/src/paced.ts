import type { Pacer } from "@strongroom/storage";

/** Works like `flatMap`, and lets other requests run between the items. For a function that reads or parses a row. */
export async function flatMapPaced<T, R>(
  pacer: Pacer,
  items: Iterable<T>,
  map: (item: T) => R | readonly R[],
): Promise<R[]> {
  const results: (R | readonly R[])[] = [];
  for (const item of items) {
    results.push(map(item));
    const turn = pacer.step();
    if (turn !== undefined) await turn;
  }
  return results.flat() as R[];
}
