/**
 * Streams a snapshot from a table's own snapshot, while writes to the table continue. The consumer sets the pace:
 * nothing is read ahead.
 */
import { createHash, type Hash } from "node:crypto";
import type { NodeId } from "@strongroom/raft";
import { assert, ByteWriter, concatBytes, copyBytes, present } from "@strongroom/runtime";
import type { KeyRange, TableEntry, TableImage, TableSnapshot } from "@strongroom/storage";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { isLocalKey, type SnapshotTrailer } from "../state/origin.ts";
import { HASH_BYTES } from "../state/row-digest.ts";
import { SnapshotEmptyError } from "./errors.ts";
import { encodeFrame, FRAME_HEADER_BYTES, FRAME_TYPE, MAX_FRAME_PAYLOAD_BYTES, SNAPSHOT_MAGIC } from "./frame.ts";
import { decodeTrailer, encodeHeader, encodeTrailer, headerOf, snapshotMacInput } from "./payload.ts";
import type { SnapshotHeader, SnapshotSigner } from "./types.ts";

export interface SnapshotSourceOptions {
  /** Id of this node's cluster. */
  readonly clusterId: Uint8Array;
  readonly nodeId: NodeId;
  /** Signs the trailer. Without a signer, or while it is sealed, the trailer has no MAC. */
  readonly signer?: SnapshotSigner;
  /** Bytes of rows per frame, at most 256 KiB. */
  readonly chunkBytes?: number;
}

/** The part of a table's snapshot that a source reads. `getSync` is called only for the replica's state. */
export type SourceRows = Pick<TableImage, "iterator"> & Pick<TableSnapshot, "close" | "getSync">;

const ALL_KEYS: KeyRange = { gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) };
const ROWS_AT_ONCE = 256;
/** The lengths of key and row, before each row. */
const ROW_LENGTHS_BYTES = 8;
const NO_HASH: Uint8Array = new Uint8Array(HASH_BYTES);

export class SnapshotSource {
  readonly header: SnapshotHeader;
  readonly #snapshot: SourceRows;
  readonly #signer: SnapshotSigner | undefined;
  readonly #chunkBytes: number;
  #started = false;

  /** Takes ownership of `snapshot`, also if it throws: `SnapshotEmptyError`, or the errors of decoding the state. */
  constructor(snapshot: SourceRows, options: SnapshotSourceOptions) {
    this.#snapshot = snapshot;
    this.#signer = options.signer;
    this.#chunkBytes = options.chunkBytes ?? MAX_FRAME_PAYLOAD_BYTES;
    assert(this.#chunkBytes > 0 && this.#chunkBytes <= MAX_FRAME_PAYLOAD_BYTES, "a chunk fits into a frame");
    try {
      this.header = readHeader(snapshot, options);
    } catch (error) {
      snapshot.close();
      throw error;
    }
  }

  /** The whole snapshot as buffers that the consumer owns. Closes the table's snapshot when it ends, for any reason. */
  async *stream(): AsyncGenerator<Uint8Array, void, void> {
    assert(!this.#started, "a source is read once");
    this.#started = true;
    const iterator = this.#snapshot.iterator(ALL_KEYS);
    try {
      const head = encodeHeader(this.header);
      const sha256 = createHash("sha256").update(new ByteWriter(head.length + 4).bytes(head).view());
      let sequence = 0;
      yield copyBytes(SNAPSHOT_MAGIC);
      yield encodeFrame(FRAME_TYPE.header, sequence++, head);
      const chunk = new Chunk(this.#chunkBytes, sha256);
      for (let rows = await iterator.next(ROWS_AT_ONCE); rows.length > 0; rows = await iterator.next(ROWS_AT_ONCE)) {
        for (const payload of chunk.add(rows.filter(({ key }) => !isLocalKey(key))))
          yield encodeFrame(FRAME_TYPE.rows, sequence++, payload);
      }
      const rest = chunk.rest();
      if (rest.length > 0) yield encodeFrame(FRAME_TYPE.rows, sequence++, rest);
      const sums = { rows: chunk.rows, contentBytes: chunk.bytes, contentHash: sha256.digest() };
      yield encodeFrame(FRAME_TYPE.trailer, sequence, this.#encodeTrailer(sums));
    } finally {
      await iterator.close();
      this.#snapshot.close();
    }
  }

  /** Length of the output of `stream`, for formats that begin with it. Reads the whole table; call it first. */
  async streamBytes(): Promise<number> {
    const iterator = this.#snapshot.iterator(ALL_KEYS);
    let content = 0;
    try {
      for (let rows = await iterator.next(ROWS_AT_ONCE); rows.length > 0; rows = await iterator.next(ROWS_AT_ONCE)) {
        for (const { key, value } of rows)
          if (!isLocalKey(key)) content += ROW_LENGTHS_BYTES + key.length + value.length;
      }
    } finally {
      await iterator.close();
    }
    const ends = [encodeHeader(this.header), this.#encodeTrailer({ rows: 0, contentBytes: 0, contentHash: NO_HASH })];
    const frames = Math.ceil(content / this.#chunkBytes) + ends.length;
    return SNAPSHOT_MAGIC.length + frames * FRAME_HEADER_BYTES + concatBytes(ends).length + content;
  }

  /** The trailer that `stream` would end with, for callers that do not need the rows. Call it instead of `stream`. */
  async sums(): Promise<SnapshotTrailer> {
    let last: Uint8Array | undefined;
    for await (const frame of this.stream()) last = frame;
    return decodeTrailer(present(last, "a snapshot ends with its trailer").subarray(FRAME_HEADER_BYTES));
  }

  /** Closes a source that is not read, or whose stream the consumer ended early. It is idempotent. */
  close(): void {
    if (!this.#started) this.#snapshot.close();
    this.#started = true;
  }

  #encodeTrailer(sums: Pick<SnapshotTrailer, "rows" | "contentBytes" | "contentHash">): Uint8Array {
    const signature = this.#signer?.sign(snapshotMacInput(sums));
    return encodeTrailer({ ...sums, keyId: signature?.keyId ?? 0, mac: signature?.mac ?? new Uint8Array(0) });
  }
}

function readHeader(snapshot: SourceRows, options: SnapshotSourceOptions): SnapshotHeader {
  const row = snapshot.getSync(REPLICA_STATE_KEY);
  if (row === undefined) throw new SnapshotEmptyError("This node has not applied anything yet, so it has no snapshot.");
  return headerOf(row, options);
}

/** Concatenates rows and returns them in pieces of one size, regardless of row boundaries. */
class Chunk {
  rows = 0;
  bytes = 0;
  readonly #sha256: Hash;
  readonly #buffer: Uint8Array;
  #length = 0;

  constructor(size: number, sha256: Hash) {
    this.#sha256 = sha256;
    this.#buffer = new Uint8Array(size);
  }

  /** Views, each valid until the next one is requested. */
  *add(rows: readonly TableEntry[]): Generator<Uint8Array, void, void> {
    for (const { key, value } of rows) {
      this.rows++;
      yield* this.#append(new ByteWriter(key.length + 8).bytes(key).u32(value.length).view());
      yield* this.#append(value);
    }
  }

  /** The remainder, for the last frame. */
  rest(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  *#append(bytes: Uint8Array): Generator<Uint8Array, void, void> {
    this.bytes += bytes.length;
    this.#sha256.update(bytes);
    for (let at = 0; at < bytes.length; ) {
      const piece = bytes.subarray(at, at + this.#buffer.length - this.#length);
      this.#buffer.set(piece, this.#length);
      this.#length += piece.length;
      at += piece.length;
      if (this.#length < this.#buffer.length) continue;
      yield this.#buffer;
      this.#length = 0;
    }
  }
}
