/** The row that marks a node as removed permanently (docs/formats/storage.md). */
import { ByteReader, ByteWriter } from "@strongroom/runtime";
import { KEY_KIND, makeKey, prefixRange } from "./keys.ts";
import type { Transaction } from "./transaction.ts";

const FORMAT = 1;
const TIMED_BYTES = 7;

export function removedNodeKey(nodeId: number): Uint8Array {
  return new ByteWriter(9).u8(KEY_KIND.removedNode).u64(nodeId).finish();
}

/** `removedMs` is 0 for a node that never got the log, and so has served nothing. */
export function encodeRemoval(removedMs: number): Uint8Array {
  return new ByteWriter(TIMED_BYTES).u8(FORMAT).u48(Math.ceil(removedMs)).finish();
}

/** Returns the time of the removal, or 0 for the empty row of the first format. */
export function decodeRemoval(value: Uint8Array | undefined): number {
  return value?.length === TIMED_BYTES ? new ByteReader(value, 1).u48() : 0;
}

/** Returns the times of the removals that have one, by node id. */
export async function removalTimes(tx: Transaction): Promise<ReadonlyMap<number, number>> {
  const times = new Map<number, number>();
  for await (const { key, row } of tx.rows(prefixRange(makeKey(KEY_KIND.removedNode))))
    if (decodeRemoval(row.value) > 0) times.set(new ByteReader(key, 1).u64(), decodeRemoval(row.value));
  return times;
}
