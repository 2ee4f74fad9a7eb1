/**
 * A compressed segment: Zstandard frames of whole lines, and a table of their sizes in Zstandard's seekable format
 * (docs/formats/audit.md). `zstdcat` reads the file, and a search decompresses only the frames that it needs.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { LINE_FEED, orUndefined } from "@strongroom/runtime";

/** Reads at most `length` bytes from `position`, fewer at the end. The result may be valid only until the next call. */
export type ReadAt = (position: number, length: number) => Buffer;

export interface Frame {
  /** The offsets of its lines in the segment. */
  readonly start: number;
  readonly end: number;
  /** Its place in the file. */
  readonly storedAt: number;
  readonly storedBytes: number;
}

export const COMPRESSED_SUFFIX = ".zst";
/** Small enough to stay in the processor's cache between the read and the search. */
export const BLOCK_BYTES: number = 256 * 1024;
/** Each search reads the first time of every segment, so the first frame has about this much. */
const HEAD_BYTES = 2048;
const SKIPPABLE_MAGIC = 0x184d2a5e;
const SEEKABLE_MAGIC = 0x8f92eab1;
const [HEADER_BYTES, ENTRY_BYTES, FOOTER_BYTES] = [8, 8, 9];
const MAX_FRAMES = 65_536;
const MAX_FRAME_BYTES = 128 * 1024 * 1024;
const OPTIONS = { params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 } };

/** Yields a segment's blocks of whole lines, and last what follows its last line break. Each is valid until the next. */
export function* blocksIn(read: ReadAt): Generator<Buffer> {
  for (let [offset, length] = [0, BLOCK_BYTES]; ; ) {
    const bytes = read(offset, length);
    const end = bytes.lastIndexOf(LINE_FEED) + 1;
    if (end === 0 && bytes.length < length) {
      if (bytes.length > 0) yield bytes;
      return;
    }
    length = end === 0 ? 2 * length : BLOCK_BYTES;
    offset += end;
    if (end > 0) yield bytes.subarray(0, end);
  }
}

/** Yields the parts of the compressed file. Its frames end where the blocks of an index do. */
export function* compressed(read: ReadAt): Generator<Buffer> {
  const sizes: number[] = [];
  for (const block of blocksIn(read)) {
    const cut = sizes.length === 0 ? block.indexOf(LINE_FEED, HEAD_BYTES) + 1 : 0;
    for (const lines of [block.subarray(0, cut), block.subarray(cut)].filter(({ length }) => length > 0)) {
      const frame = zstdCompressSync(lines, OPTIONS);
      sizes.push(frame.length, lines.length);
      yield frame;
    }
  }
  const table = Buffer.alloc(HEADER_BYTES + 4 * sizes.length + FOOTER_BYTES);
  const words = [SKIPPABLE_MAGIC, table.length - HEADER_BYTES, ...sizes, sizes.length / 2];
  for (const [i, word] of words.entries()) table.writeUInt32LE(word, 4 * i);
  table.writeUInt32LE(SEEKABLE_MAGIC, table.length - 4);
  yield table;
}

/** Returns undefined unless the file ends with a table that accounts for all of its bytes. */
export function framesOf(read: ReadAt, fileBytes: number): readonly Frame[] | undefined {
  const footer = read(Math.max(0, fileBytes - FOOTER_BYTES), FOOTER_BYTES);
  if (footer.length < FOOTER_BYTES || footer[4] !== 0 || footer.readUInt32LE(5) !== SEEKABLE_MAGIC) return undefined;
  const count = footer.readUInt32LE(0);
  const tableBytes = HEADER_BYTES + count * ENTRY_BYTES + FOOTER_BYTES;
  if (count > MAX_FRAMES || tableBytes > fileBytes) return undefined;
  const table = read(fileBytes - tableBytes, tableBytes);
  if (table.readUInt32LE(0) !== SKIPPABLE_MAGIC || table.readUInt32LE(4) !== tableBytes - HEADER_BYTES)
    return undefined;
  const frames: Frame[] = [];
  let [start, storedAt] = [0, 0];
  for (let at = HEADER_BYTES; frames.length < count; at += ENTRY_BYTES) {
    const [storedBytes, bytes] = [table.readUInt32LE(at), table.readUInt32LE(at + 4)];
    if (bytes === 0 || bytes > MAX_FRAME_BYTES) return undefined;
    frames.push({ start, end: start + bytes, storedAt, storedBytes });
    start += bytes;
    storedAt += storedBytes;
  }
  return storedAt + tableBytes === fileBytes ? frames : undefined;
}

/** Returns undefined for a damaged frame, and for one with further bytes, which other tools would show as records. */
export function linesOf(read: ReadAt, { start, end, storedAt, storedBytes }: Frame): Buffer | undefined {
  const stored = read(storedAt, storedBytes);
  // With a byte to spare, the output fits one buffer, and is not copied.
  const options = {
    info: true,
    chunkSize: Math.max(constants.Z_MIN_CHUNK, end - start + 1),
    maxOutputLength: end - start,
  };
  const result = orUndefined(() => zstdDecompressSync(stored, options) as unknown as Decompressed);
  return result?.buffer.length === end - start && result.engine.bytesWritten === storedBytes
    ? result.buffer
    : undefined;
}

/** A damaged frame reads as one line of zeros, like a lost block of a plain file. So it stops neither a start nor a device. */
export function damaged({ start, end }: Frame): Buffer {
  return Buffer.alloc(end - start).fill(LINE_FEED, end - start - 1);
}

/** True if a block has a part of a damaged frame. No record has a zero byte. */
export function showsDamage(block: Buffer): boolean {
  return block.includes(0);
}

interface Decompressed {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}
