import type { KeyedRow, KeyRange, SnapshotReader } from "@strongroom/storage";

/** The first `count` rows of `range`. Releases the snapshot. */
export async function firstRows(
  snapshot: SnapshotReader,
  range: KeyRange,
  count: number,
): Promise<readonly KeyedRow[]> {
  using owned = snapshot;
  await using iterator = owned.iterate(range);
  return await iterator.next(count);
}
