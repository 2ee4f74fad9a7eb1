/** The encodings that LevelDB's files share: variable-length numbers, keys with a suffix, and masked checksums. */
import { closeSync, openSync, readSync } from "node:fs";
import { crc32c } from "./crc32c.ts";

/** A file of a table does not hold what LevelDB wrote into it. */
export class FileDamage extends Error {}

/** The sequence number and the type of the operation follow each key. */
export const KEY_SUFFIX_BYTES = 8;
const CRC_MASK = 0xa282ead8;

export function userKey(stored: Uint8Array): Uint8Array {
  return stored.subarray(0, -KEY_SUFFIX_BYTES);
}

export function maskedCrc(bytes: Uint8Array): number {
  const crc = crc32c(bytes);
  return (((crc >>> 15) | (crc << 17)) + CRC_MASK) >>> 0;
}

/** Reads into `buffer` if one is given. The file is not kept open, so that LevelDB's deletion frees its space. */
export function readAt(
  path: string,
  offset: number,
  length: number,
  buffer: Buffer = Buffer.allocUnsafeSlow(length),
): Buffer {
  const file = openSync(path, "r");
  try {
    if (readSync(file, buffer, 0, length, offset) < length) throw new FileDamage(`${path} is too short`);
    return buffer.subarray(0, length);
  } finally {
    closeSync(file);
  }
}

/** True if the file has `expected` at `offset`. Reads in pieces of the size of `scratch`, whose content it replaces. */
export function hasAt(path: string, offset: number, expected: Buffer, scratch: Buffer): boolean {
  for (let at = 0; at < expected.length; at += scratch.length) {
    const piece = expected.subarray(at, at + scratch.length);
    if (!readAt(path, offset + at, piece.length, scratch).equals(piece)) return false;
  }
  return true;
}

/** Throws `FileDamage` where the bytes end too early. */
export class LevelReader {
  offset: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, offset = 0) {
    this.#bytes = bytes;
    this.offset = offset;
  }

  get isAtEnd(): boolean {
    return this.offset >= this.#bytes.length;
  }

  number(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.#bytes[this.offset++];
      if (byte === undefined) throw new FileDamage("a number in a file of the table has no end");
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Reads a length and that many bytes. */
  bytes(): Uint8Array {
    const length = this.number();
    this.offset += length;
    return this.#bytes.subarray(this.offset - length, this.offset);
  }
}
