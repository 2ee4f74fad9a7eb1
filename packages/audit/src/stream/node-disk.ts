/** Streams in a directory with mode 0700, in files with mode 0600. */
import {
  close,
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  ftruncateSync,
  openSync,
  statSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Cancel, StrongroomError } from "@strongroom/runtime";
import { type DiskLevel, diskLevel, makePrivateDirectory, onNextChange, syncPath } from "@strongroom/storage";
import { COMPRESSED_SUFFIX } from "./compressed-segment.ts";
import type { AuditDisk, AuditFile, FileStat } from "./disk.ts";
import { CompressedReader, compressFile, namesIn, namesInAside, readAt, withFile } from "./segment-files.ts";

/** The file system accepted fewer bytes than given: it is full. */
class ShortWriteError extends StrongroomError {
  readonly code = "short_write";
}

const APPEND = constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW;
const SIZES_KEPT = 16_384;

export class NodeAuditDisk implements AuditDisk {
  readonly directory: string;
  readonly #minFreeBytes: number;
  readonly #reader = new CompressedReader();
  /** The sizes of compressed segments' contents, by name and ctime. Each pass of the retention asks for all. */
  readonly #sizes = new Map<string, number>();
  /** Removed files are closed one at a time, so that they leave the thread pool to the writes. */
  #freeing: Promise<unknown> = Promise.resolve();

  /** Creates the directory durably if it is missing. Throws Node's error if that fails. */
  constructor(directory: string, minFreeBytes = 0) {
    this.#minFreeBytes = minFreeBytes;
    this.directory = directory;
    makePrivateDirectory(directory);
  }

  list(): readonly string[] {
    return namesIn(this.directory);
  }

  listAside(): Promise<readonly string[]> {
    return namesInAside(this.directory);
  }

  create(name: string): AuditFile {
    return fileOf(openSync(join(this.directory, name), APPEND | constants.O_CREAT | constants.O_EXCL, 0o600));
  }

  syncNames(): Promise<void> {
    return syncPath(this.directory);
  }

  open(name: string): AuditFile {
    return fileOf(openSync(join(this.directory, name), APPEND));
  }

  stat(name: string): FileStat | undefined {
    const stat = statSync(join(this.directory, name), { throwIfNoEntry: false });
    return stat === undefined
      ? this.#statCompressed(name)
      : { bytes: stat.size, changedMs: stat.mtimeMs, inodeChangedMs: stat.ctimeMs };
  }

  level(): DiskLevel {
    return diskLevel(this.directory, this.#minFreeBytes);
  }

  read(name: string, position: number, length: number, into?: Buffer): Uint8Array {
    const path = join(this.directory, name);
    try {
      return withFile(path, (fd) => readAt(fd, position, length, into));
    } catch (error) {
      if (!isMissing(error)) throw error;
      return this.#reader.read(path + COMPRESSED_SUFFIX, position, length, into);
    }
  }

  /** Works like `compressFile`. */
  compress(name: string): void {
    compressFile(join(this.directory, name));
  }

  onNextChange(onChange: () => void): Cancel | undefined {
    return onNextChange(this.directory, onChange);
  }

  remove(name: string, options?: { readonly aside?: boolean }): void {
    // The plain form goes first, because a compression that is under way checks that it still exists.
    for (const each of [name, name + COMPRESSED_SUFFIX])
      this.#removeFile(join(this.directory, each), options?.aside === true);
  }

  #removeFile(path: string, isAside: boolean): void {
    try {
      if (isAside) this.#freeAside(openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW));
    } catch {
      // Without a descriptor, the removal itself frees the space.
    }
    try {
      unlinkSync(path);
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }

  /** Not synced: the file holds a consumer's position, and an older one only means that records are delivered again. */
  async replace(name: string, bytes: Uint8Array): Promise<void> {
    const path = join(this.directory, name);
    await writeFile(`${path}.new`, bytes, { mode: 0o600 });
    await rename(`${path}.new`, path);
  }

  #statCompressed(name: string): FileStat | undefined {
    const file = join(this.directory, name + COMPRESSED_SUFFIX);
    try {
      const stat = statSync(file, { throwIfNoEntry: false });
      if (stat === undefined) return undefined;
      if (this.#sizes.size >= SIZES_KEPT) this.#sizes.clear();
      const bytes = this.#sizes.getOrInsertComputed(`${name} ${stat.size} ${stat.ctimeMs}`, () =>
        this.#reader.size(file),
      );
      return { bytes, compressedBytes: stat.size, changedMs: stat.mtimeMs, inodeChangedMs: stat.ctimeMs };
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }

  /** The system frees a removed file when its last descriptor is closed. */
  #freeAside(fd: number): void {
    this.#freeing = this.#freeing.then(() => new Promise((done) => close(fd, done)));
  }
}

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ENOENT";
}

function fileOf(fd: number): AuditFile {
  return {
    append(bytes) {
      const written = writeSync(fd, bytes);
      if (written === bytes.length) return;
      // A nearly full disk accepts a part; the second write returns the reason.
      if (writeSync(fd, bytes, written) !== bytes.length - written) {
        throw new ShortWriteError(`the file system wrote only a part of ${bytes.length} bytes`);
      }
    },
    truncate: (bytes) => ftruncateSync(fd, bytes),
    sync: () => promisify(fdatasync)(fd),
    syncBlocking: () => fdatasyncSync(fd),
    close: () => closeSync(fd),
  };
}
