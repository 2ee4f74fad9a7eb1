/** Sends the requests for many entries several at a time, so that they share the cluster's commits. */

const REQUESTS_AT_ONCE = 16;

/**
 * Calls `work` for each item, and yields the results in the order of the items. Only neighbours that `mayOverlap` run together:
 * any other item starts after all earlier ones, and ends before all later ones. After an error it yields what the other calls under
 * way have done, and throws.
 */
export async function* inWaves<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
  mayOverlap: (item: Item) => boolean,
): AsyncGenerator<Result> {
  for (const wave of wavesOf(items, mayOverlap)) {
    const outcomes = await Promise.allSettled(wave.map(work));
    for (const outcome of outcomes) if (outcome.status === "fulfilled") yield outcome.value;
    const failure = outcomes.find((outcome) => outcome.status === "rejected");
    if (failure !== undefined) throw failure.reason;
  }
}

function* wavesOf<Item>(items: readonly Item[], mayOverlap: (item: Item) => boolean): Generator<readonly Item[]> {
  for (let at = 0; at < items.length; ) {
    const next = items.slice(at, at + REQUESTS_AT_ONCE);
    const alone = next.findIndex((item) => !mayOverlap(item));
    const wave = alone < 0 ? next : next.slice(0, Math.max(1, alone));
    at += wave.length;
    yield wave;
  }
}
