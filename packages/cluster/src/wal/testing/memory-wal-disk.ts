/**
 * A log's files in memory, with the faults of a real disk: at a power failure any part of the unsynced data may be
 * lost. For tests, simulations and servers without a directory.
 */

import { copyBytes, type Random } from "@strongroom/runtime";
import { type ByteRange, type WalDisk, WHOLE_FILE } from "../wal-disk.ts";

const SECTOR_BYTES = 512;
const EMPTY_SECTOR = new Uint8Array(SECTOR_BYTES);

interface MemoryFile {
  bytes: Uint8Array;
  /** Sectors written since the last sync, with their earlier contents. */
  readonly unsynced: Map<number, Uint8Array>;
}

export class MemoryWalDisk implements WalDisk {
  readonly #files = new Map<string, MemoryFile>();
  /** Limit for all files together; a write beyond it is cut off there and fails. */
  capacity: number = Number.POSITIVE_INFINITY;

  list(): readonly string[] {
    return [...this.#files.keys()];
  }

  /** A copy. */
  read(name: string, { offset, length }: ByteRange = WHOLE_FILE): Uint8Array {
    return copyBytes(this.#file(name).bytes.subarray(offset, offset + length));
  }

  write(name: string, offset: number, bytes: Uint8Array): void {
    const file = this.#files.getOrInsertComputed(name, () => ({ bytes: new Uint8Array(0), unsynced: new Map() }));
    const room = this.capacity - this.#taken() + file.bytes.length - offset;
    if (bytes.length > room) {
      if (room > 0) this.write(name, offset, bytes.subarray(0, room - (room % SECTOR_BYTES)));
      throw new Error("ENOSPC: no space left on device, write");
    }
    const end = offset + bytes.length;
    const oldEnd = file.bytes.length;
    if (end > oldEnd) file.bytes = grown(file.bytes, Math.ceil(end / SECTOR_BYTES) * SECTOR_BYTES);
    for (let at = offset - (offset % SECTOR_BYTES); at < end; at += SECTOR_BYTES) {
      if (file.unsynced.has(at)) continue;
      file.unsynced.set(at, at < oldEnd ? file.bytes.slice(at, at + SECTOR_BYTES) : EMPTY_SECTOR);
    }
    file.bytes.set(bytes, offset);
  }

  sync(name: string): void {
    this.#file(name).unsynced.clear();
  }

  rename(from: string, to: string): void {
    const file = this.#file(from);
    this.#files.delete(from);
    this.#files.set(to, file);
  }

  remove(name: string): void {
    this.#files.delete(name);
  }

  close(): void {
    // There is nothing to close: the next owner continues with the same files.
  }

  /** Simulates a power failure: each unsynced sector reached the disk or did not. */
  crash(random: Random): void {
    for (const file of this.#files.values()) {
      for (const [at, before] of file.unsynced) if (random.below(2) === 0) file.bytes.set(before, at);
      file.unsynced.clear();
    }
  }

  /** Changes bytes without the log's knowledge, as a failing disk does. */
  corrupt(name: string, change: (bytes: Uint8Array) => void): void {
    change(this.#file(name).bytes);
  }

  #taken(): number {
    if (this.capacity === Number.POSITIVE_INFINITY) return 0;
    let bytes = 0;
    for (const file of this.#files.values()) bytes += file.bytes.length;
    return bytes;
  }

  #file(name: string): MemoryFile {
    const file = this.#files.get(name);
    if (file === undefined) throw new Error(`ENOENT: no such file, ${name}`);
    return file;
  }
}

/** Leaves room behind the file, so that a file that is written piece by piece is copied only a few times. */
function grown(bytes: Uint8Array, length: number): Uint8Array {
  if (length <= bytes.buffer.byteLength) return new Uint8Array(bytes.buffer, 0, length);
  const result = new Uint8Array(new ArrayBuffer(Math.max(length, 2 * bytes.length)), 0, length);
  result.set(bytes);
  return result;
}
