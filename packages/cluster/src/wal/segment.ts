/** The log's files: their names, their sizes, and how a segment is created. */
import type { WalOperation } from "./operations.ts";
import { encodeHead, type HeadPayload } from "./payload.ts";
import { RECORD_HEADER_BYTES, RECORD_TYPE, recordBytes, sealRecord } from "./record.ts";

/** Size of an ordinary segment. A record that is too long for one gets a segment of its own length. */
export const SEGMENT_BYTES: number = 16 * 1024 * 1024;

/** Target size for records of entries, so that one bad sector affects little. */
export const RECORD_TARGET_BYTES: number = 1024 * 1024;

/** The next segment while it is filled with zeros. It is renamed to a segment after its head was written. */
export const NEXT_SEGMENT = "next.tmp";

const NAME = /^([0-9a-f]{16})\.wal$/;

export function segmentName(sequence: number): string {
  return `${sequence.toString(16).padStart(16, "0")}.wal`;
}

/** The sequences of the segments among `names`, ascending. */
export function segmentSequences(names: readonly string[]): number[] {
  const digits = names.flatMap((name) => NAME.exec(name)?.[1] ?? []);
  return digits.map((hex) => Number.parseInt(hex, 16)).sort((a, b) => a - b);
}

/** The first record of a segment. All earlier records are durable when it is written, and it says so. */
export function encodeHeadRecord(
  head: HeadPayload,
  place: { readonly chain: number; readonly position: number },
): { readonly bytes: Uint8Array; readonly crc: number } {
  const payload = encodeHead(head);
  const bytes = new Uint8Array(recordBytes(payload.length));
  bytes.set(payload, RECORD_HEADER_BYTES);
  const frame = { type: RECORD_TYPE.head, payloadBytes: payload.length, ...place, synced: place.position };
  return { bytes, crc: sealRecord(bytes, 0, frame) };
}

/** Turns `NEXT_SEGMENT`, whose first `zeroed` bytes are durable zeros, into a segment. */
export function makeSegment(segment: {
  readonly sequence: number;
  readonly head: Uint8Array;
  readonly zeroed: number;
  readonly fileBytes: number;
}): readonly WalOperation[] {
  const { zeroed, fileBytes } = segment;
  const rest: readonly WalOperation[] =
    zeroed < fileBytes ? [{ type: "zero", name: NEXT_SEGMENT, offset: zeroed, bytes: fileBytes - zeroed }] : [];
  return [
    ...rest,
    { type: "write", name: NEXT_SEGMENT, offset: 0, bytes: segment.head },
    { type: "sync", name: NEXT_SEGMENT },
    { type: "rename", from: NEXT_SEGMENT, to: segmentName(segment.sequence) },
  ];
}
