/**
 * The outer format of a snapshot, both in streams and in files: eight magic bytes, then numbered frames with a checksum
 * each. `docs/formats/snapshot.md` has every byte.
 */
import { assert, concatBytes, copyBytes, equalBytes, utf8 } from "@strongroom/runtime";
import { crc32c } from "@strongroom/storage";
import { damaged, SnapshotRefusedError } from "./errors.ts";

/** The last byte is the version of the rest. */
export const SNAPSHOT_MAGIC: Uint8Array = concatBytes([utf8("SRSNAP\0"), Uint8Array.of(1)]);

export const FRAME_TYPE = { header: 1, rows: 2, trailer: 3 } as const;
export type FrameType = (typeof FRAME_TYPE)[keyof typeof FRAME_TYPE];

export const FRAME_HEADER_BYTES = 16;
export const MAX_FRAME_PAYLOAD_BYTES: number = 256 * 1024;

export interface SnapshotFrame {
  readonly type: FrameType;
  /** A view, valid until the next call of `push`. */
  readonly payload: Uint8Array;
}

/** The frame in a new buffer. */
export function encodeFrame(type: FrameType, sequence: number, payload: Uint8Array): Uint8Array {
  assert(payload.length <= MAX_FRAME_PAYLOAD_BYTES, "a frame's payload is within the limit");
  const frame = new Uint8Array(FRAME_HEADER_BYTES + payload.length);
  const view = new DataView(frame.buffer);
  view.setUint8(4, type);
  view.setUint32(8, sequence);
  view.setUint32(12, payload.length);
  frame.set(payload, FRAME_HEADER_BYTES);
  view.setUint32(0, crc32c(frame, 4));
  return frame;
}

/** Splits a stream, in pieces of any size, into frames. Throws `SnapshotDamagedError` and `SnapshotRefusedError`. */
export class FrameReader {
  #rest: Uint8Array = new Uint8Array(0);
  #magicRead = false;
  #sequence = 0;

  push(bytes: Uint8Array): readonly SnapshotFrame[] {
    // Sockets and files return `Buffer`s, whose `slice` would be a view.
    const plain = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    let buffer = this.#rest.length === 0 ? plain : concatBytes([this.#rest, plain]);
    if (!this.#magicRead) {
      checkMagic(buffer);
      if (buffer.length < SNAPSHOT_MAGIC.length) return this.#keep(buffer);
      this.#magicRead = true;
      buffer = buffer.subarray(SNAPSHOT_MAGIC.length);
    }
    const frames: SnapshotFrame[] = [];
    for (let frame = this.#read(buffer); frame !== undefined; frame = this.#read(buffer)) {
      frames.push(frame);
      buffer = buffer.subarray(FRAME_HEADER_BYTES + frame.payload.length);
    }
    this.#keep(buffer);
    return frames;
  }

  /** True if no part of a frame is left over. */
  get atEnd(): boolean {
    return this.#magicRead && this.#rest.length === 0;
  }

  #keep(buffer: Uint8Array): readonly SnapshotFrame[] {
    this.#rest = copyBytes(buffer);
    return [];
  }

  #read(buffer: Uint8Array): SnapshotFrame | undefined {
    if (buffer.length < FRAME_HEADER_BYTES) return undefined;
    const view = new DataView(buffer.buffer, buffer.byteOffset, FRAME_HEADER_BYTES);
    const length = view.getUint32(12);
    if (length > MAX_FRAME_PAYLOAD_BYTES) throw this.#damage("is longer than any frame");
    const end = FRAME_HEADER_BYTES + length;
    if (buffer.length < end) return undefined;
    if (crc32c(buffer, 4, end) !== view.getUint32(0)) throw this.#damage("has a wrong checksum");
    if (view.getUint32(8) !== this.#sequence) throw this.#damage("is out of order");
    const type = view.getUint8(4);
    if (type < FRAME_TYPE.header || type > FRAME_TYPE.trailer || view.getUint8(5) !== 0 || view.getUint16(6) !== 0) {
      throw this.#damage("is of an unknown kind");
    }
    this.#sequence++;
    return { type: type as FrameType, payload: buffer.subarray(FRAME_HEADER_BYTES, end) };
  }

  #damage(what: string): Error {
    return damaged(`its frame ${this.#sequence} ${what}`);
  }
}

/** Checks as many bytes as have arrived. */
function checkMagic(buffer: Uint8Array): void {
  const last = SNAPSHOT_MAGIC.length - 1;
  const come = Math.min(buffer.length, last);
  if (!equalBytes(buffer.subarray(0, come), SNAPSHOT_MAGIC.subarray(0, come))) {
    throw new SnapshotRefusedError("This is not a Strongroom snapshot.");
  }
  if (buffer.length > last && buffer[last] !== SNAPSHOT_MAGIC[last]) {
    throw new SnapshotRefusedError(
      `This snapshot has version ${buffer[last]}; this server supports ${SNAPSHOT_MAGIC[last]}. Use a server that supports it.`,
    );
  }
}
