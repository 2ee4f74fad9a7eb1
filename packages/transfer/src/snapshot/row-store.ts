/**
 * Holds the rows of a snapshot as they arrived, sorted and still encrypted, and finds them by path. Memory has the first
 * blocks of rows and the first path of every block. Further blocks go to a temporary file that has no name, under a key
 * that only this process has.
 */

import { randomBytes, randomUUID } from "node:crypto";
import { closeSync, readSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createPrivateFile } from "@strongroom/os";
import { asError, ByteReader, ByteWriter, present } from "@strongroom/runtime";
import { LRUCache } from "lru-cache";
import { alteredError, SnapshotError } from "./errors.ts";
import { gcmOpen, gcmSeal } from "./gcm.ts";
import { MEBIBYTE } from "./limits.ts";

const BLOCK_BYTES = 16_384;
const CACHED_BLOCKS = 64;

export interface RawRow {
  readonly path: string;
  readonly value: Buffer;
}

interface Block {
  /** The key of its first row. */
  readonly first: string;
  readonly content: Buffer | { readonly offset: number; readonly length: number };
}

/** A key is a path with one character for each byte, so that keys sort as the snapshot's rows do. */
type Entry = readonly [key: string, value: Buffer];

export class RowStore {
  readonly #blocks: Block[] = [];
  readonly #cache = new LRUCache<number, readonly Entry[]>({ max: CACHED_BLOCKS });
  readonly #key = randomBytes(32);
  #memoryBytes: number;
  #writer = new ByteWriter(2 * BLOCK_BYTES);
  #first = "";
  #last = "";
  #file: number | undefined;
  #fileBytes = 0;

  /** `memoryBytes` of the rows stay in memory. */
  constructor(memoryBytes: number = 32 * MEBIBYTE) {
    this.#memoryBytes = memoryBytes;
  }

  /** Copies a row. Throws `SnapshotError` unless its path follows that of the row before. */
  add(path: Buffer, value: Buffer): void {
    const key = path.toString("latin1");
    if (key <= this.#last) throw alteredError("its rows are not sorted");
    if (this.#writer.length === 0) this.#first = key;
    this.#last = key;
    if (this.#writer.bytes(path).bytes(value).length >= BLOCK_BYTES) this.flush();
  }

  /** Makes all added rows readable. */
  flush(): void {
    if (this.#writer.length === 0) return;
    const bytes = Buffer.from(this.#writer.view());
    this.#writer = new ByteWriter(2 * BLOCK_BYTES);
    this.#memoryBytes -= bytes.length;
    this.#blocks.push({ first: this.#first, content: this.#memoryBytes >= 0 ? bytes : this.#spill(bytes) });
  }

  get(path: string): Buffer | undefined {
    const key = keyOf(path);
    return this.#entries(this.#blockOf(key)).find(([each]) => each === key)?.[1];
  }

  /** Yields the rows whose paths begin with `prefix`, in the order of their bytes. */
  *rows(prefix: string): Generator<RawRow, void> {
    const start = keyOf(prefix);
    for (let index = this.#blockOf(start); index < this.#blocks.length; index++) {
      for (const [key, value] of this.#entries(index)) {
        if (key.startsWith(start)) yield { path: Buffer.from(key, "latin1").toString(), value };
        else if (key > start) return;
      }
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
    this.#key.fill(0);
  }

  /** Returns the last block that begins at or before `key`, or else the first. */
  #blockOf(key: string): number {
    let [low, high] = [0, this.#blocks.length];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (present(this.#blocks[middle], "the block exists").first <= key) low = middle;
      else high = middle;
    }
    return low;
  }

  #entries(index: number): readonly Entry[] {
    const cached = this.#cache.get(index);
    const content = this.#blocks[index]?.content;
    if (cached !== undefined || content === undefined) return cached ?? [];
    const reader = new ByteReader(Buffer.isBuffer(content) ? content : this.#read(content));
    const entries: Entry[] = [];
    // The views of a Buffer are Buffers.
    while (reader.remaining > 0)
      entries.push([(reader.bytes() as Buffer).toString("latin1"), reader.bytes() as Buffer]);
    this.#cache.set(index, entries);
    return entries;
  }

  #spill(bytes: Buffer): Block["content"] {
    const sealed = gcmSeal(this.#key, bytes);
    try {
      if (this.#file === undefined) {
        const name = join(tmpdir(), `strongroom-${randomUUID()}`);
        this.#file = createPrivateFile(name);
        unlinkSync(name);
      }
      writeFileSync(this.#file, sealed);
    } catch (cause) {
      const problem = `A snapshot of this size needs a temporary file, which failed: ${asError(cause).message}.`;
      throw new SnapshotError(`${problem} Set TMPDIR to a folder with room for the uncompressed snapshot.`, { cause });
    }
    this.#fileBytes += sealed.length;
    return { offset: this.#fileBytes - sealed.length, length: sealed.length };
  }

  #read({ offset, length }: { readonly offset: number; readonly length: number }): Buffer {
    const sealed = Buffer.allocUnsafe(length);
    readSync(present(this.#file, "the snapshot is open"), sealed, 0, length, offset);
    return present(gcmOpen(this.#key, sealed), "the temporary file has what was written to it");
  }
}

function keyOf(path: string): string {
  return Buffer.from(path).toString("latin1");
}
