/**
 * A record of the log: a header of 32 bytes, a payload, and zeros up to the next multiple of eight.
 * `docs/formats/wal.md` has every byte. This file handles the frame; `payload.ts` handles the contents.
 */
import { assert } from "@strongroom/runtime";
import { crc32c } from "@strongroom/storage";

const RECORD_FORMAT = 1;
export const RECORD_HEADER_BYTES = 32;

export const RECORD_TYPE = { head: 1, entries: 2, hardState: 3, installed: 4 } as const;
export type RecordType = (typeof RECORD_TYPE)[keyof typeof RECORD_TYPE];

const HIGHEST_TYPE = 4;
const U32 = 2 ** 32;

export interface RecordFrame {
  readonly type: RecordType;
  /** Its CRC, which is the next record's `chain`. */
  readonly crc: number;
  /** The CRC of the previous record. */
  readonly chain: number;
  /** Its position in the stream of records, which continues across segments. */
  readonly position: number;
  /** All records below this position were durable when this one was written. */
  readonly synced: number;
  /** A view. */
  readonly payload: Uint8Array;
  /** Size of the record in the file, with padding. */
  readonly bytes: number;
}

/** Size in the file of a record with this payload. */
export function recordBytes(payloadBytes: number): number {
  return RECORD_HEADER_BYTES + Math.ceil(payloadBytes / 8) * 8;
}

/**
 * Completes the record at `offset`: the caller has already written its payload there, and the buffer is zero behind it.
 * Returns the record's CRC.
 */
export function sealRecord(
  buffer: Uint8Array,
  offset: number,
  record: Pick<RecordFrame, "type" | "chain" | "position" | "synced"> & { readonly payloadBytes: number },
): number {
  const end = offset + recordBytes(record.payloadBytes);
  assert(end <= buffer.length && record.synced <= record.position, "a record is within its buffer and in order");
  const view = new DataView(buffer.buffer, buffer.byteOffset + offset, RECORD_HEADER_BYTES);
  view.setUint8(4, RECORD_FORMAT);
  view.setUint8(5, record.type);
  view.setUint16(6, 0);
  view.setUint32(8, record.payloadBytes);
  view.setUint32(12, record.chain);
  setUint53(view, 16, record.position);
  setUint53(view, 24, record.synced);
  const crc = crc32c(buffer, offset + 4, end);
  view.setUint32(0, crc);
  return crc;
}

/** The record at `offset`, or undefined if there is no complete one. */
export function readRecord(bytes: Uint8Array, offset: number): RecordFrame | undefined {
  if (offset + RECORD_HEADER_BYTES > bytes.length) return undefined;
  // Cheap tests first: recovery looks for records at every multiple of eight.
  const type = bytes[offset + 5] as number;
  if (bytes[offset + 4] !== RECORD_FORMAT || type === 0 || type > HIGHEST_TYPE) return undefined;
  if (bytes[offset + 6] !== 0 || bytes[offset + 7] !== 0) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + offset, RECORD_HEADER_BYTES);
  const payloadBytes = view.getUint32(8);
  const end = offset + recordBytes(payloadBytes);
  if (end > bytes.length) return undefined;
  const crc = view.getUint32(0);
  if (crc32c(bytes, offset + 4, end) !== crc) return undefined;
  const position = getUint53(view, 16);
  const synced = getUint53(view, 24);
  if (position === undefined || synced === undefined || synced > position) return undefined;
  const start = offset + RECORD_HEADER_BYTES;
  return {
    type: type as RecordType,
    crc,
    chain: view.getUint32(12),
    position,
    synced,
    payload: bytes.subarray(start, start + payloadBytes),
    bytes: end - offset,
  };
}

/** Returns the size that the header at the start of `bytes` states, which nothing has verified. It is 0 without a header. */
export function statedRecordBytes(bytes: Uint8Array): number {
  if (bytes.length < RECORD_HEADER_BYTES) return 0;
  return recordBytes(new DataView(bytes.buffer, bytes.byteOffset).getUint32(8));
}

export function setUint53(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / U32));
  view.setUint32(at + 4, value % U32);
}

function getUint53(view: DataView, at: number): number | undefined {
  const value = view.getUint32(at) * U32 + view.getUint32(at + 4);
  return Number.isSafeInteger(value) ? value : undefined;
}
