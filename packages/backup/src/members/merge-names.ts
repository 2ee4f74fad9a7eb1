/** Merges ascending lists of names. */

/** Returns each name once, ascending, in bounded memory. */
export async function* mergeNames(lists: readonly AsyncIterable<string>[]): AsyncGenerator<string> {
  for await (const { name } of alignNames(lists)) yield name;
}

/** Works like `mergeNames`, and says for each list whether it has the name. */
export async function* alignNames(
  lists: readonly AsyncIterable<string>[],
): AsyncGenerator<{ readonly name: string; readonly isIn: readonly boolean[] }> {
  const iterators = lists.map((list) => list[Symbol.asyncIterator]());
  const nextOf = async (iterator: AsyncIterator<string>): Promise<string | undefined> => {
    const next = await iterator.next();
    return next.done ? undefined : next.value;
  };
  try {
    const heads = await Promise.all(iterators.map(nextOf));
    for (;;) {
      const [name] = heads.filter((head) => head !== undefined).sort();
      if (name === undefined) return;
      const isIn = heads.map((head) => head === name);
      yield { name, isIn };
      for (const [at, iterator] of iterators.entries()) if (isIn[at]) heads[at] = await nextOf(iterator);
    }
  } finally {
    // After a failure, another list may still wait for its page.
    for (const iterator of iterators) void iterator.return?.().catch(() => {});
  }
}
