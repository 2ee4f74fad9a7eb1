/**
 * The two forms of a segment on a real disk. A segment keeps its name and its offsets when it is compressed, so readers do not
 * notice. The plain file counts while it exists, and goes only when the compressed one is durable and was read back.
 */
import { randomUUID } from "node:crypto";
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  fsyncSync,
  futimesSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { readdir } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { StrongroomError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { syncDirectory } from "@strongroom/storage";
import {
  BLOCK_BYTES,
  COMPRESSED_SUFFIX,
  compressed,
  damaged,
  type Frame,
  framesOf,
  linesOf,
  type ReadAt,
} from "./compressed-segment.ts";
import { isSegmentFile } from "./names.ts";

/** A file is compressed in a way that the reader cannot undo, or its compression has failed. */
export class CompressedFileError extends StrongroomError {
  readonly code = "compressed_audit_file";
}

/** Ends the name of a file that is being written. A crash may leave one. */
export const UNFINISHED_SUFFIX = ".unfinished";
const READ = constants.O_RDONLY | constants.O_NOFOLLOW;
/** A listing may miss a file that appears or goes meanwhile. Both forms exist for so long, so a shorter listing has one. */
const OVERLAP_MS = 200;

/** Lists a directory, with each segment once and by its plain name. */
export function namesIn(directory: string): readonly string[] {
  const startMs = nodeClock.monotonicMs();
  const names = readdirSync(directory);
  return plainNames(nodeClock.monotonicMs() - startMs < OVERLAP_MS ? names : [...names, ...readdirSync(directory)]);
}

/** Works like `namesIn`, off the caller's thread. */
export async function namesInAside(directory: string): Promise<readonly string[]> {
  const startMs = nodeClock.monotonicMs();
  const names = await readdir(directory);
  return plainNames(nodeClock.monotonicMs() - startMs < OVERLAP_MS ? names : [...names, ...(await readdir(directory))]);
}

/** Returns the compressed file that `path` is, or that has replaced it. Returns undefined for any other file. */
export function compressedFileOf(path: string): string | undefined {
  if (isCompressedSegment(basename(path))) return path;
  const file = path + COMPRESSED_SUFFIX;
  return isCompressedSegment(basename(file)) && !existsSync(path) && existsSync(file) ? file : undefined;
}

/** Yields the content of a compressed file, a frame at a time. Throws `CompressedFileError` and Node's errors. */
export function* contentOf(file: string): Generator<Buffer> {
  const fd = openSync(file, "r");
  try {
    const frames = framesOf(readerOf(fd), fstatSync(fd).size);
    if (frames === undefined)
      throw new CompressedFileError(`${file} is damaged, or was not compressed by a node: decompress it first`);
    for (const frame of frames) yield linesOf(readerOf(fd), frame) ?? damaged(frame);
  } finally {
    closeSync(fd);
  }
}

/** Reads compressed files at the offsets of their content. It keeps the table and the frame that it has used last. */
export class CompressedReader {
  #file: { readonly id: string; readonly frames: readonly Frame[] } | undefined;
  #frame: { readonly frame: Frame; readonly lines: Buffer } | undefined;

  /** The size of the content. Throws Node's errors. */
  size(file: string): number {
    return withFile(file, (fd) => this.#framesOf(fd).at(-1)?.end ?? 0);
  }

  /** The result may be a view of `into`, and the caller must not change it. Throws Node's errors. */
  read(file: string, position: number, length: number, into?: Buffer): Buffer {
    return withFile(file, (fd) => {
      const parts = this.#framesOf(fd)
        .filter(({ start, end }) => end > position && start < position + length)
        .map((frame) => {
          if (this.#frame?.frame !== frame)
            this.#frame = { frame, lines: linesOf(readerOf(fd), frame) ?? damaged(frame) };
          return this.#frame.lines.subarray(Math.max(0, position - frame.start), position + length - frame.start);
        });
      if (parts.length === 1 && parts[0] !== undefined) return parts[0];
      if (into === undefined || into.length < length) return Buffer.concat(parts);
      // A new buffer of this size costs nearly as much as the decompression.
      return into.subarray(
        0,
        parts.reduce((at, part) => at + part.copy(into, at), 0),
      );
    });
  }

  /** A file without a table counts as one damaged frame. */
  #framesOf(fd: number): readonly Frame[] {
    const { ino, size, ctimeMs } = fstatSync(fd);
    const id = `${ino} ${size} ${ctimeMs}`;
    if (this.#file?.id !== id)
      this.#file = {
        id,
        frames: framesOf(readerOf(fd), size) ?? [{ start: 0, end: BLOCK_BYTES, storedAt: 0, storedBytes: 0 }],
      };
    return this.#file.frames;
  }
}

/**
 * Replaces a complete segment by its compressed form, with the same time of its last write. It blocks its thread. After any error,
 * the plain file is still there.
 */
export function compressFile(path: string): void {
  withFile(path, (fd) => {
    const before = fstatSync(fd);
    const read = readerOf(fd);
    writeAs(path + COMPRESSED_SUFFIX, compressed(read), before.mtimeMs, (written) => {
      let offset = 0;
      for (const lines of contentOf(written)) {
        if (!lines.equals(read(offset, lines.length))) break;
        offset += lines.length;
      }
      // Deleting the file changes its ctime too, so a segment that retention has removed meanwhile does not return.
      const now = fstatSync(fd);
      if (offset !== now.size || now.ctimeMs !== before.ctimeMs || now.nlink === 0)
        throw new CompressedFileError(`${path} has changed during its compression`);
    });
    // Retention may have looked for the compressed file just before it appeared.
    if (fstatSync(fd).nlink === 0) rmSync(path + COMPRESSED_SUFFIX, { force: true });
  });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, OVERLAP_MS);
  rmSync(path, { force: true });
}

/** Reads into `into` if the result fits. */
export function readAt(fd: number, position: number, length: number, into?: Buffer): Buffer {
  const wanted = Math.max(0, Math.min(length, fstatSync(fd).size - position));
  const buffer = into !== undefined && wanted <= into.length ? into.subarray(0, wanted) : Buffer.allocUnsafe(wanted);
  let filled = 0;
  while (filled < buffer.length) {
    const count = readSync(fd, buffer, filled, buffer.length - filled, position + filled);
    if (count === 0) break;
    filled += count;
  }
  return buffer.subarray(0, filled);
}

export function withFile<T>(path: string, use: (fd: number) => T): T {
  const fd = openSync(path, READ);
  try {
    return use(fd);
  } finally {
    closeSync(fd);
  }
}

function readerOf(fd: number): ReadAt {
  return (position, length) => readAt(fd, position, length);
}

function isCompressedSegment(name: string): boolean {
  return name.endsWith(COMPRESSED_SUFFIX) && isSegmentFile(name.slice(0, -COMPRESSED_SUFFIX.length));
}

function plainNames(names: readonly string[]): readonly string[] {
  return [
    ...new Set(names.map((name) => (isCompressedSegment(name) ? name.slice(0, -COMPRESSED_SUFFIX.length) : name))),
  ];
}

/** The file appears whole and durable, or not at all. Its first name is random, because a thread that is ending may write too. */
function writeAs(path: string, parts: Iterable<Buffer>, changedMs: number, check: (written: string) => void): void {
  const unfinished = `${path}.${randomUUID()}${UNFINISHED_SUFFIX}`;
  const fd = openSync(unfinished, "wx", 0o600);
  try {
    for (const part of parts) writeFileSync(fd, part);
    futimesSync(fd, changedMs / 1000, changedMs / 1000);
    fsyncSync(fd);
    check(unfinished);
    renameSync(unfinished, path);
  } finally {
    closeSync(fd);
    rmSync(unfinished, { force: true });
  }
  syncDirectory(dirname(path));
}
