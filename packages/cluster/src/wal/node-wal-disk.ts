/** A log's files in their own directory (mode 0700, files 0600). All calls are synchronous and come from one thread. */
import {
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { makePrivateDirectory, syncDirectory } from "@strongroom/storage";
import { type ByteRange, type WalDisk, WHOLE_FILE } from "./wal-disk.ts";
import { BLOCK_BYTES, isZero } from "./zeros.ts";

export class NodeWalDisk implements WalDisk {
  readonly #directory: string;
  /** Open descriptors of written files, by name. */
  readonly #descriptors = new Map<string, number>();

  /** Creates the directory if it is missing. */
  constructor(directory: string) {
    this.#directory = directory;
    makePrivateDirectory(directory);
  }

  list(): readonly string[] {
    return readdirSync(this.#directory);
  }

  /** Leaves the pages of zeros untouched, so the unused part of a segment takes no memory while its entries are kept. */
  read(name: string, { offset, length }: ByteRange = WHOLE_FILE): Uint8Array {
    const descriptor = openSync(this.#path(name), "r");
    try {
      const bytes = new Uint8Array(Math.max(0, Math.min(length, fstatSync(descriptor).size - offset)));
      const buffer = new Uint8Array(BLOCK_BYTES);
      for (let at = 0; at < bytes.length; ) {
        const count = readSync(descriptor, buffer, 0, Math.min(buffer.length, bytes.length - at), offset + at);
        if (count === 0) return bytes.subarray(0, at);
        const block = buffer.subarray(0, count);
        if (!isZero(block)) bytes.set(block, at);
        at += count;
      }
      return bytes;
    } finally {
      closeSync(descriptor);
    }
  }

  write(name: string, offset: number, bytes: Uint8Array): void {
    const descriptor = this.#open(name);
    for (let done = 0; done < bytes.length; ) {
      const written = writeSync(descriptor, bytes, done, bytes.length - done, offset + done);
      if (written === 0) throw new Error(`writing ${name} made no progress`);
      done += written;
    }
  }

  sync(name: string): void {
    fdatasyncSync(this.#open(name));
  }

  rename(from: string, to: string): void {
    renameSync(this.#path(from), this.#path(to));
    this.#forget(to);
    const descriptor = this.#descriptors.get(from);
    if (descriptor !== undefined) this.#descriptors.set(to, descriptor);
    this.#descriptors.delete(from);
    syncDirectory(this.#directory);
  }

  remove(name: string): void {
    this.#forget(name);
    rmSync(this.#path(name), { force: true });
    syncDirectory(this.#directory);
  }

  close(): void {
    for (const name of this.#descriptors.keys()) this.#forget(name);
  }

  #open(name: string): number {
    return this.#descriptors.getOrInsertComputed(name, () =>
      openSync(this.#path(name), constants.O_RDWR | constants.O_CREAT, 0o600),
    );
  }

  #forget(name: string): void {
    const descriptor = this.#descriptors.get(name);
    if (descriptor === undefined) return;
    this.#descriptors.delete(name);
    closeSync(descriptor);
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}
