/** The row that marks a node as removed permanently (docs/formats/storage.md). */
import { ByteReader, ByteWriter } from "@strongroom/runtime";
import { KEY_KIND } from "./keys.ts";

/** The cluster version from which on the row has the time of the removal. */
const TIMED_VERSION = 11;
const FORMAT = 1;
const TIMED_BYTES = 7;

export function removedNodeKey(nodeId: number): Uint8Array {
  return new ByteWriter(9).u8(KEY_KIND.removedNode).u64(nodeId).finish();
}

export function encodeRemoval(removedMs: number, clusterVersion: number): Uint8Array {
  if (clusterVersion < TIMED_VERSION) return new Uint8Array(0);
  return new ByteWriter(TIMED_BYTES).u8(FORMAT).u48(Math.ceil(removedMs)).finish();
}

/** Returns the time of the removal, or 0 if the row has none. */
export function decodeRemoval(value: Uint8Array | undefined): number {
  return value?.length === TIMED_BYTES ? new ByteReader(value, 1).u48() : 0;
}
