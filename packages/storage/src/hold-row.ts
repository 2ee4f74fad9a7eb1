/**
 * The row that holds a restored cluster's revocations and scheduled jobs for as long as it exists
 * (docs/formats/snapshot.md). It is in clear text, because a restore writes it without any key.
 */
import { ByteReader, ByteWriter } from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "./keys.ts";

export const HOLD_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(3));
/** The cluster version from which on all members respect the row. */
export const HOLD_VERSION = 8;

export interface Hold {
  /** The log time of the snapshot. */
  readonly snapshotMs: number;
  readonly restoredMs: number;
}

const FORMAT = 1;

export function encodeHold({ snapshotMs, restoredMs }: Hold): Uint8Array {
  return new ByteWriter(13).u8(FORMAT).u48(snapshotMs).u48(restoredMs).finish();
}

export function decodeHold(value: Uint8Array): Hold {
  const reader = new ByteReader(value, 1);
  return { snapshotMs: reader.u48(), restoredMs: reader.u48() };
}
