/**
 * Checks every row on a table's disk against the applied state. A replica's digest is the sum over all rows as they
 * were written; the same sum over the rows as they are read back shows whether the disk kept them. The check runs in
 * slices on an image of the table, while everything else continues.
 */
import { FIRST_REPLICATED_KIND, type KeyRange, type TableImage } from "@strongroom/storage";
import type { KeyScan } from "../state/key-filter.ts";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { decodeReplicaState } from "../state/replica-state.ts";
import { HASH_BYTES, hashRow, RowDigest } from "../state/row-digest.ts";

export interface ScrubResult {
  /** The index that was checked. */
  readonly index: number;
  readonly rows: number;
  /** The digest of the rows on disk minus the stored digest, modulo 2^256; undefined if they are equal. */
  readonly difference: Uint8Array | undefined;
}

/** The difference for unreadable rows: any value but zero. */
export const UNREADABLE: Uint8Array = new Uint8Array(HASH_BYTES).fill(0xa5);

const REPLICATED: KeyRange = { gte: Uint8Array.of(FIRST_REPLICATED_KIND), lt: Uint8Array.of(0xff) };
const ROWS_PER_SLICE = 64;

/**
 * Waits for `pause` after each slice; an error from it ends the pass, and so does an unreadable row. The caller owns
 * `image`. Undefined if nothing was ever applied: a joining node may wait long for its snapshot.
 */
export async function scrubPass(
  image: TableImage,
  pause: () => Promise<void>,
  keys?: KeyScan,
): Promise<ScrubResult | undefined> {
  const row = await image.get(REPLICA_STATE_KEY);
  if (row === undefined) return undefined;
  const { appliedIndex, digest } = decodeReplicaState(row);
  const found = new RowDigest();
  const iterator = image.iterator(REPLICATED);
  let rows = 0;
  try {
    for (;;) {
      const slice = await iterator.next(ROWS_PER_SLICE);
      if (slice.length === 0) break;
      for (const { key, value } of slice) {
        found.add(hashRow(key, value));
        keys?.found(key);
      }
      rows += slice.length;
      await pause();
    }
  } finally {
    await iterator.close();
  }
  found.subtract(String.fromCharCode(...digest));
  const difference = found.bytes();
  if (difference.some((byte) => byte !== 0)) return { index: appliedIndex, rows, difference };
  keys?.completed(appliedIndex);
  return { index: appliedIndex, rows, difference: undefined };
}
