/**
 * One table file of LevelDB, as its `doc/table_format.md` describes it: blocks of rows, then a tail with a Bloom filter
 * and an index of the blocks. This class keeps a verified copy of the tail, and compares parts of the file with their
 * checksums on request. All methods throw `FileDamage` and the disk's errors.
 */
import { crc32 } from "node:zlib";
import { FileDamage, hasAt, KEY_SUFFIX_BYTES, LevelReader, maskedCrc, readAt } from "./level-bytes.ts";
import type { ListedFile } from "./level-manifest.ts";

interface Extent {
  readonly offset: number;
  readonly length: number;
}

const FOOTER_BYTES = 48;
const MAGIC = "57fb808b247547db";
/** The type of compression and the checksum follow each block. */
const TRAILER_BYTES = 5;
const MEMORY_BYTES_PER_BLOCK = 24;
const SCRATCH_BYTES = 128 * 1024;

let scratchBuffer: Buffer<ArrayBuffer> | undefined;

export class LevelFile {
  readonly listed: ListedFile;
  readonly blocks: number;
  readonly #tail: Buffer;
  readonly #index: Buffer;
  readonly #filter: Buffer;
  /** The start of each block in the file, and then the end of the last one. */
  readonly #offsets: Uint32Array;
  /** For each block, the start and the end of its limit in the index. */
  readonly #limits: Uint32Array;
  /** The CRC-32 of each block that has matched its CRC-32C, or 0. Node computes the former ten times as fast. */
  readonly #sums: Uint32Array;
  /** The time of the last check of each block, and then that of the tail. */
  readonly #checkedMs: Float64Array;

  constructor(listed: ListedFile) {
    const { path, bytes } = listed;
    this.listed = listed;
    const footer = readAt(path, bytes - FOOTER_BYTES, FOOTER_BYTES);
    if (footer.toString("hex", FOOTER_BYTES - 8) !== MAGIC) throw new FileDamage(`the end of ${path} is wrong`);
    const reader = new LevelReader(footer);
    const [names, index] = [readExtent(reader), readExtent(reader)];
    if (index.offset + index.length + TRAILER_BYTES + FOOTER_BYTES !== bytes || endOf(names) !== index.offset)
      throw new FileDamage(`the end of ${path} is wrong`);
    // The filter is the only named block.
    const filter = entryAt(this.#verified(readAt(path, names.offset, names.length + TRAILER_BYTES)), 0).extent;
    this.#tail = readAt(path, filter.offset, bytes - filter.offset);
    const part = (extent: Extent): Buffer =>
      this.#verified(this.#tail.subarray(extent.offset - filter.offset, endOf(extent) - filter.offset));
    this.#filter = part(filter);
    this.#index = part(index);
    this.blocks = this.#index.readUInt32LE(this.#index.length - 4);
    this.#offsets = new Uint32Array(this.blocks + 1).fill(filter.offset);
    this.#limits = new Uint32Array(2 * this.blocks);
    for (let block = 0, position = 0; block < this.blocks; block++) {
      const { keyStart, keyEnd, extent, end } = entryAt(this.#index, position);
      this.#offsets[block] = extent.offset;
      this.#limits[2 * block] = keyStart;
      this.#limits[2 * block + 1] = keyEnd - KEY_SUFFIX_BYTES;
      position = end;
    }
    this.#sums = new Uint32Array(this.blocks);
    this.#checkedMs = new Float64Array(this.blocks + 1).fill(Number.NEGATIVE_INFINITY);
  }

  get memoryBytes(): number {
    return this.#tail.length + this.blocks * MEMORY_BYTES_PER_BLOCK;
  }

  /** The first block that may hold `key` or a greater one, or else the last block. */
  blockOf(key: Uint8Array): number {
    const index = this.#index;
    let low = 0;
    let high = this.blocks - 1;
    // The key shares this many bytes with the limits on either side, and so with all limits between them.
    let sharedBelow = 0;
    let sharedAbove = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const start = this.#limits[2 * middle] as number;
      const length = (this.#limits[2 * middle + 1] as number) - start;
      const most = Math.min(length, key.length);
      let i = Math.min(sharedBelow, sharedAbove);
      while (i < most && index[start + i] === key[i]) i++;
      if (i < most ? (index[start + i] as number) < (key[i] as number) : length < key.length) {
        low = middle + 1;
        sharedBelow = i;
      } else {
        high = middle;
        sharedAbove = i;
      }
    }
    return low;
  }

  /** No key of the block is greater than this one, and no key of a later block is smaller. */
  limitOf(block: number): Uint8Array {
    return this.#index.subarray(this.#limits[2 * block], this.#limits[2 * block + 1]);
  }

  /** False if the filter shows that the block has neither a row nor a deletion with the key of this `filterHash`. */
  mayHold(block: number, keyHash: number): boolean {
    const filter = this.#filter;
    const place = (this.#offsets[block] as number) >>> (filter[filter.length - 1] as number);
    const at = filter.readUInt32LE(filter.length - 5) + 4 * place;
    const [start, end] = [filter.readUInt32LE(at), filter.readUInt32LE(at + 4)];
    const bits = (end - start - 1) * 8;
    const step = (keyHash >>> 17) | (keyHash << 15);
    for (let probes = filter[end - 1] as number, hash = keyHash; probes > 0; probes--, hash = (hash + step) >>> 0) {
      const bit = hash % bits;
      if (((filter[start + (bit >>> 3)] as number) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  /** Checks the tail, unless that was done after `sinceMs`. */
  checkTail(nowMs: number, sinceMs: number): void {
    if ((this.#checkedMs[this.blocks] as number) > sinceMs) return;
    const { path, bytes } = this.listed;
    if (!hasAt(path, bytes - this.#tail.length, this.#tail, scratch()))
      throw new FileDamage(`the index of ${path} has changed`);
    this.#checkedMs[this.blocks] = nowMs;
  }

  /** Checks blocks, except those that were checked after `sinceMs`. Returns the first one with a wrong checksum. */
  findDamagedBlock(first: number, last: number, nowMs: number, sinceMs: number): number | undefined {
    const offsets = this.#offsets;
    let bytes: Buffer | undefined;
    let start = 0;
    for (let block = first; block <= last; block++) {
      if ((this.#checkedMs[block] as number) > sinceMs) continue;
      const [from, to] = [offsets[block] as number, offsets[block + 1] as number];
      if (bytes === undefined || to > start + bytes.length) {
        start = from;
        bytes = this.#read(from, Math.max(to - from, Math.min((offsets[last + 1] as number) - from, SCRATCH_BYTES)));
      }
      const own = bytes.subarray(from - start, to - start);
      const sum = crc32(own);
      if ((sum === 0 || sum !== this.#sums[block]) && !hasItsChecksum(own)) return block;
      this.#sums[block] = sum;
      this.#checkedMs[block] = nowMs;
    }
    return undefined;
  }

  /** The result is valid until the next call. */
  #read(offset: number, length: number): Buffer {
    return readAt(this.listed.path, offset, length, length <= SCRATCH_BYTES ? scratch() : undefined);
  }

  /** Returns the block without its trailer. */
  #verified(block: Buffer): Buffer {
    if (!hasItsChecksum(block)) throw new FileDamage(`a block of ${this.listed.path} has a wrong checksum`);
    return block.subarray(0, -TRAILER_BYTES);
  }
}

/** The hash with which LevelDB enters a key into its filters. */
export function filterHash(key: Uint8Array): number {
  const factor = 0xc6a4a793;
  let hash = 0xbc9f1d34 ^ Math.imul(key.length, factor);
  for (let at = 0; at < key.length; at += 4) {
    const count = Math.min(4, key.length - at);
    for (let i = 0; i < count; i++) hash = (hash + ((key[at + i] as number) << (8 * i))) | 0;
    hash = Math.imul(hash, factor);
    hash ^= hash >>> (count === 4 ? 16 : 24);
  }
  return hash >>> 0;
}

function scratch(): Buffer {
  scratchBuffer ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  return scratchBuffer;
}

function hasItsChecksum(block: Buffer): boolean {
  return maskedCrc(block.subarray(0, -4)) === block.readUInt32LE(block.length - 4);
}

function readExtent(reader: LevelReader): Extent {
  return { offset: reader.number(), length: reader.number() };
}

function endOf({ offset, length }: Extent): number {
  return offset + length + TRAILER_BYTES;
}

/** Reads an entry that shares no bytes with the key before it, and whose value names a block. */
function entryAt(
  block: Uint8Array,
  position: number,
): { keyStart: number; keyEnd: number; extent: Extent; end: number } {
  const reader = new LevelReader(block, position + 1);
  const length = reader.number();
  reader.number();
  const keyStart = reader.offset;
  reader.offset += length;
  return { keyStart, keyEnd: reader.offset, extent: readExtent(reader), end: reader.offset };
}
