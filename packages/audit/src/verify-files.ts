/** Finds the files for a verification or a search, and reads their lines, with constant memory. */
import { closeSync, createReadStream, openSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { setImmediate } from "node:timers/promises";
import { constants, createGunzip, gunzipSync } from "node:zlib";
import { asError, LINE_FEED } from "@strongroom/runtime";
import { RECORD_START } from "./stream/lines.ts";
import { segmentsOf } from "./stream/names.ts";
import {
  CompressedFileError,
  compressedFileOf,
  contentOf,
  namesIn,
  UNFINISHED_SUFFIX,
} from "./stream/segment-files.ts";

const CHUNK_BYTES = 256 * 1024;
export const MAX_LINE_BYTES: number = 16 * 1024 * 1024;
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);
/** This much of a gzip file has its header and the start of its content. */
const GZIP_HEAD_BYTES = 4096;
/** Log rotation can compress with these too. Such a file must not be passed over as if it held no records. */
export const OTHER_COMPRESSION: RegExp = /\.(?:xz|bz2|zst|lz4|zip)$/;

/** The file itself, the segments of a node's audit directory, or `recordFilesIn` another. Throws Node's errors. */
export function auditFilesOf(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  const segments = segmentsOf(namesIn(path));
  return segments.length > 0 ? segments.map(({ name }) => join(path, name)) : recordFilesIn(path);
}

/** The files with audit records, as left by devices and log rotation. They may be compressed. Throws Node's errors. */
export function recordFilesIn(directory: string): readonly string[] {
  return storedFilesIn(directory).filter(
    (file) =>
      compressedFileOf(file) !== undefined ||
      (statSync(file).isFile() && (OTHER_COMPRESSION.test(file) || mayHaveRecords(file))),
  );
}

function storedFilesIn(directory: string): readonly string[] {
  return namesIn(directory)
    .filter((name) => !name.endsWith(UNFINISHED_SUFFIX))
    .toSorted()
    .map((name) => join(directory, name));
}

function mayHaveRecords(file: string): boolean {
  if (!isGzip(file)) return firstBytes(file, RECORD_START.length).toString("latin1") === RECORD_START;
  try {
    const start = gunzipSync(firstBytes(file, GZIP_HEAD_BYTES), { finishFlush: constants.Z_SYNC_FLUSH });
    return RECORD_START.startsWith(start.toString("latin1", 0, RECORD_START.length));
  } catch {
    // Its reader reports the damage.
    return true;
  }
}

/** Cuts the chunks of one file after their last whole lines. */
export class LineSplitter {
  readonly #onLines: (lines: Buffer) => void;
  /** The bytes after the last line break. */
  rest: Buffer = Buffer.alloc(0);

  /** `onLines` must keep no reference to the lines. */
  constructor(onLines: (lines: Buffer) => void) {
    this.#onLines = onLines;
  }

  /** True after a line that is too long for a record. Further chunks are ignored. */
  get isOverlong(): boolean {
    return this.rest.length > MAX_LINE_BYTES;
  }

  add(chunk: Buffer): void {
    if (this.isOverlong) return;
    const bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk]);
    const end = bytes.lastIndexOf(LINE_FEED) + 1;
    this.#onLines(bytes.subarray(0, end));
    this.rest = Buffer.from(bytes.subarray(end));
  }
}

/** Also reads a segment that its node has compressed. Throws `CompressedFileError` for another compressed file. */
export function readPlain(file: string, splitter: LineSplitter): void {
  const compressed = compressedFileOf(file);
  if (compressed !== undefined) {
    for (const lines of contentOf(compressed)) splitter.add(lines);
    return;
  }
  refuseCompressed(file);
  const fd = openSync(file, "r");
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    while (!splitter.isOverlong) {
      const count = readSync(fd, chunk, 0, CHUNK_BYTES, null);
      if (count === 0) break;
      splitter.add(chunk.subarray(0, count));
    }
  } finally {
    closeSync(fd);
  }
}

/** Works like `readPlain`, and also reads gzip, which Node streams only asynchronously. It does not block the thread. */
export async function readPlainOrGzip(file: string, splitter: LineSplitter): Promise<void> {
  const split = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
    for await (const chunk of chunks) splitter.add(chunk);
  };
  const compressed = compressedFileOf(file);
  if (compressed !== undefined) {
    for (const lines of contentOf(compressed)) {
      splitter.add(lines);
      await setImmediate();
    }
    return;
  }
  if (!isGzip(file)) {
    refuseCompressed(file);
    return split(createReadStream(file, { highWaterMark: CHUNK_BYTES }));
  }
  await pipeline(createReadStream(file), createGunzip({ chunkSize: CHUNK_BYTES }), split).catch((cause: unknown) => {
    throw new CompressedFileError(`${file} cannot be decompressed: ${asError(cause).message}`, { cause });
  });
}

function firstBytes(file: string, count: number): Buffer {
  const fd = openSync(file, "r");
  try {
    const bytes = Buffer.alloc(count);
    return bytes.subarray(0, readSync(fd, bytes, 0, count, 0));
  } finally {
    closeSync(fd);
  }
}

function isGzip(file: string): boolean {
  return firstBytes(file, GZIP_MAGIC.length).equals(GZIP_MAGIC);
}

/** Throws `CompressedFileError` for a compressed file. */
export function refuseCompressed(file: string): void {
  if (!isGzip(file) && !OTHER_COMPRESSION.test(file)) return;
  throw new CompressedFileError(`${file} is compressed: decompress it first`);
}
