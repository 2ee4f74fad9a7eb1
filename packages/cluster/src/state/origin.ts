/**
 * The origin of a node's state: the beginning of its cluster, or a snapshot with its trailer. Stored in a private row
 * that no snapshot contains: with it a sealed node keeps what it could not verify when the snapshot arrived.
 * `docs/formats/snapshot.md` has every byte.
 */
import { type Index, toIndex } from "@strongroom/raft";
import { type ByteReader, ByteWriter, ShortInputError } from "@strongroom/runtime";
import { KEY_KIND, MAC_BYTES } from "@strongroom/storage";
import { decodePrivateRow } from "./private-row.ts";
import { HASH_BYTES } from "./row-digest.ts";

/** Rows from here to the end of the replica's kind are private: they differ between nodes and never leave theirs. */
const FIRST_LOCAL = 0x80;

export const ORIGIN_KEY: Uint8Array = Uint8Array.of(KEY_KIND.replica, FIRST_LOCAL);

export function isLocalKey(key: Uint8Array): boolean {
  return key[0] === KEY_KIND.replica && (key[1] ?? 0) >= FIRST_LOCAL;
}

export interface SnapshotTrailer {
  readonly rows: number;
  readonly contentBytes: number;
  /** SHA-256 of header and content. */
  readonly contentHash: Uint8Array;
  readonly keyId: number;
  /** 32 bytes, or empty if the sender was sealed. */
  readonly mac: Uint8Array;
}

export interface Origin {
  /** The index of the state at its origin; entries above it were applied here. */
  readonly index: Index;
  /** The link of the entry chain at `index`. */
  readonly chain: Uint8Array;
  /** Undefined: the cluster began here. Without a MAC: the sender was sealed. */
  readonly trailer: SnapshotTrailer | undefined;
}

const VERSION = 1;
const FORMAT = { version: VERSION, subject: "The row with the origin of this node's state" };

export function encodeOrigin({ index, chain, trailer }: Origin): Uint8Array {
  const writer = new ByteWriter(160)
    .u8(VERSION)
    .u64(index)
    .raw(chain)
    .u8(trailer === undefined ? 0 : 1);
  if (trailer === undefined) return writer.finish();
  writer.u64(trailer.rows).u64(trailer.contentBytes).raw(trailer.contentHash).u32(trailer.keyId).bytes(trailer.mac);
  return writer.finish();
}

/** Decodes the row of the origin. Throws `ReplicaFatalError` if it is unreadable. */
export function decodeOrigin(bytes: Uint8Array): Origin {
  return decodePrivateRow(bytes, FORMAT, (reader) => {
    const index = toIndex(reader.u64());
    const chain = Uint8Array.from(reader.raw(HASH_BYTES));
    const trailer = reader.u8() === 0 ? undefined : readTrailer(reader);
    return { index, chain, trailer };
  });
}

export function readTrailer(reader: ByteReader): SnapshotTrailer {
  const rows = reader.u64();
  const contentBytes = reader.u64();
  const contentHash = Uint8Array.from(reader.raw(HASH_BYTES));
  const keyId = reader.u32();
  const mac = Uint8Array.from(reader.bytes());
  if (mac.length !== (keyId === 0 ? 0 : MAC_BYTES)) throw new ShortInputError("a MAC has 32 bytes and a key id");
  return { rows, contentBytes, contentHash, keyId, mac };
}
