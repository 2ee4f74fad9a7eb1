/**
 * The frames of `strongroom-peer/1`, the stream between two replicas. `docs/formats/peer.md` has the bytes. A frame has
 * 64 KiB at most, so that a heartbeat never waits behind a large entry: that is sent in parts, with other frames
 * between them.
 */
import { ByteReader, ByteWriter, fromUtf8, StrongroomError, slabBytes, utf8 } from "@strongroom/runtime";
import { SUPPORTED_VERSION } from "@strongroom/storage";

/** Bytes from a peer that are not a frame, or a frame in the wrong place. */
export class FrameError extends StrongroomError {
  readonly code = "bad_peer_frame";
}

const FRAME_VERSION = 1;
/** Limit for a whole frame, with its header. */
export const MAX_FRAME_BYTES = 65_536;
export const FRAME_HEADER_BYTES = 12;
export const MAX_FRAME_PAYLOAD_BYTES: number = MAX_FRAME_BYTES - FRAME_HEADER_BYTES;
/** Limit for a message that is sent in parts: the largest command with some room around it. */
export const MAX_MESSAGE_BYTES: number = 16 * 1024 * 1024;

export type FrameKind = "hello" | "batch" | "first-part" | "next-part" | "ping" | "pong" | "removed";

const KIND_CODE: Readonly<Record<FrameKind, number>> = {
  hello: 1,
  batch: 2,
  "first-part": 3,
  "next-part": 4,
  ping: 5,
  pong: 6,
  removed: 7,
};
const KIND_OF_CODE = new Map(Object.entries(KIND_CODE).map(([kind, code]) => [code, kind as FrameKind]));

export interface Frame {
  readonly kind: FrameKind;
  /** The sender's wall clock when it wrote the frame. */
  readonly wallMs: number;
  /** A view, valid only during the call. */
  readonly payload: Uint8Array;
}

/** Builds a frame: write its payload through `writer`, then call `seal` for the bytes. */
export class FrameBuilder {
  readonly writer: ByteWriter;

  /** `room` is the most bytes of payload, or the memory for the whole frame. */
  constructor(kind: FrameKind, wallMs: number, room: number | Uint8Array) {
    const bytes = typeof room === "number" ? slabBytes(FRAME_HEADER_BYTES + room) : room;
    // A placeholder for the length, which is written last.
    this.writer = new ByteWriter(bytes).u32(0).u8(FRAME_VERSION);
    this.writer.u8(KIND_CODE[kind]).u48(wallMs);
  }

  /** Bytes of payload written so far. */
  get length(): number {
    return this.writer.length - FRAME_HEADER_BYTES;
  }

  /** The frame's bytes, which the caller owns; nothing may be written afterwards. */
  seal(): Uint8Array {
    const bytes = this.writer.view();
    new ByteWriter(bytes).u32(bytes.length - 4);
    return bytes;
  }
}

export function encodeFrame(kind: FrameKind, wallMs: number, payload: Uint8Array): Uint8Array {
  const builder = new FrameBuilder(kind, wallMs, payload.length);
  builder.writer.raw(payload);
  return builder.seal();
}

/** Splits a stream of bytes into frames and passes them to `onFrame` in order. */
export class FrameReader {
  readonly #onFrame: (frame: Frame) => void;
  /** The beginning of an incomplete frame; allocated when first needed. */
  #partial: Uint8Array | undefined;
  #filled = 0;

  constructor(onFrame: (frame: Frame) => void) {
    this.#onFrame = onFrame;
  }

  /** Throws `FrameError` if the bytes cannot continue the stream, and anything that `onFrame` throws. */
  push(bytes: Uint8Array): void {
    // Sockets return Buffers, whose `slice` does not copy.
    const chunk = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    let offset = 0;
    while (offset < chunk.length) {
      if (this.#filled === 0) {
        const length = frameLength(chunk.subarray(offset, offset + 4));
        if (length !== undefined && length <= chunk.length - offset) {
          this.#onFrame(parseFrame(chunk.subarray(offset, offset + length)));
          offset += length;
          continue;
        }
      }
      offset += this.#fill(chunk.subarray(offset));
    }
  }

  /** Consumes as much of `bytes` as the current frame still lacks, and passes the frame on when it is complete. */
  #fill(bytes: Uint8Array): number {
    this.#partial ??= new Uint8Array(MAX_FRAME_BYTES);
    const length = frameLength(this.#partial.subarray(0, Math.min(4, this.#filled)));
    const wanted = (length ?? 4) - this.#filled;
    const taken = bytes.subarray(0, wanted);
    this.#partial.set(taken, this.#filled);
    this.#filled += taken.length;
    if (length === undefined) frameLength(this.#partial.subarray(0, Math.min(4, this.#filled)));
    else if (this.#filled === length) {
      this.#filled = 0;
      this.#onFrame(parseFrame(this.#partial.subarray(0, length)));
    }
    return taken.length;
  }
}

/** The whole frame's length; undefined before its first four bytes have arrived. */
function frameLength(start: Uint8Array): number | undefined {
  if (start.length < 4) return undefined;
  const length = 4 + new ByteReader(start).u32();
  if (length < FRAME_HEADER_BYTES || length > MAX_FRAME_BYTES) throw new FrameError(`a frame of ${length} bytes`);
  return length;
}

function parseFrame(bytes: Uint8Array): Frame {
  const reader = new ByteReader(bytes, 4);
  const version = reader.u8();
  if (version !== FRAME_VERSION) throw new FrameError(`a frame of the unknown version ${version}`);
  const kind = KIND_OF_CODE.get(reader.u8());
  if (kind === undefined) throw new FrameError("a frame of an unknown kind");
  return { kind, wallMs: reader.u48(), payload: reader.raw(reader.remaining) };
}

/** Opens a connection: names the sender, the receiver and the cluster, which the certificates must confirm. */
export interface Hello {
  readonly clusterId: string;
  readonly from: number;
  readonly to: number;
  /** The newest version of frames and messages that the sender can read. */
  readonly newestVersion: number;
  /** The newest cluster version that the sender supports. Without it, the sender's first `node-status` says so. */
  readonly supportedVersion?: number;
}

/** The greeting that this node sends. */
export function ownHello(ends: Pick<Hello, "clusterId" | "from" | "to">): Uint8Array {
  return encodeHello({ ...ends, newestVersion: FRAME_VERSION, supportedVersion: SUPPORTED_VERSION });
}

export function encodeHello(hello: Hello): Uint8Array {
  const writer = new ByteWriter(64).u8(hello.newestVersion).u64(hello.from).u64(hello.to);
  writer.bytes(utf8(hello.clusterId));
  if (hello.supportedVersion !== undefined) writer.u32(hello.supportedVersion);
  return writer.finish();
}

/**
 * Decodes a hello, and throws `FrameError` for an invalid one. Ignores bytes after the known fields, which are reserved
 * for later versions.
 */
export function decodeHello(payload: Uint8Array): Hello {
  try {
    const reader = new ByteReader(payload);
    const newestVersion = reader.u8();
    const hello = { newestVersion, from: reader.u64(), to: reader.u64(), clusterId: fromUtf8(reader.bytes()) };
    return reader.remaining === 0 ? hello : { ...hello, supportedVersion: reader.u32() };
  } catch (cause) {
    throw new FrameError("a malformed greeting", { cause });
  }
}
