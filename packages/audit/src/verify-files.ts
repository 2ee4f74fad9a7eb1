/** Finds the files for `verifyStream` and reads their lines, with constant memory. */
import { closeSync, createReadStream, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { constants, createGunzip, gunzipSync } from "node:zlib";
import { asError, LINE_FEED, StrongroomError } from "@strongroom/runtime";
import { segmentsOf } from "./stream/names.ts";

const CHUNK_BYTES = 1024 * 1024;
export const MAX_LINE_BYTES: number = 16 * 1024 * 1024;
const RECORD_START = Buffer.from('{"time":"');
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);
/** This much of a gzip file has its header and the start of its content. */
const GZIP_HEAD_BYTES = 4096;
/** Log rotation can compress with these too. Such a file must not be passed over as if it held no records. */
export const OTHER_COMPRESSION: RegExp = /\.(?:xz|bz2|zst|lz4|zip)$/;

/** A rotated file is compressed in a way that the reader cannot undo. */
class CompressedFileError extends StrongroomError {
  readonly code = "compressed_audit_file";
}

/**
 * The file itself; for a node's audit directory its segments; for any other directory the files with audit records, as
 * left by devices and log rotation. They may be compressed. Throws Node's error for unreadable files.
 */
export function auditFilesOf(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path);
  const segments = segmentsOf(names);
  if (segments.length > 0) return segments.map(({ name }) => join(path, name));
  return names
    .sort()
    .map((name) => join(path, name))
    .filter((file) => statSync(file).isFile() && (OTHER_COMPRESSION.test(file) || mayHaveRecords(file)));
}

function mayHaveRecords(file: string): boolean {
  if (!isGzip(file)) return firstBytes(file, RECORD_START.length).equals(RECORD_START);
  try {
    const start = gunzipSync(firstBytes(file, GZIP_HEAD_BYTES), { finishFlush: constants.Z_SYNC_FLUSH });
    return RECORD_START.subarray(0, start.length).equals(start.subarray(0, RECORD_START.length));
  } catch {
    // Its reader reports the damage.
    return true;
  }
}

export interface LineReader {
  line(file: string, line: number, bytes: Uint8Array): void;
  /** The file ends with `bytes` bytes without a line break. */
  torn(file: string, line: number, bytes: number): void;
}

/** Splits the chunks of one file into lines. */
class Lines {
  readonly #file: string;
  readonly #reader: LineReader;
  #rest: Buffer = Buffer.alloc(0);
  #number = 0;

  constructor(file: string, reader: LineReader) {
    this.#file = file;
    this.#reader = reader;
  }

  /** True after a line that is too long for a record. Further chunks are ignored. */
  get isOverlong(): boolean {
    return this.#rest.length > MAX_LINE_BYTES;
  }

  add(chunk: Buffer): void {
    if (this.isOverlong) return;
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let start = 0;
    for (let end = bytes.indexOf(LINE_FEED); end >= 0; end = bytes.indexOf(LINE_FEED, start)) {
      this.#reader.line(this.#file, ++this.#number, bytes.subarray(start, end));
      start = end + 1;
    }
    this.#rest = Buffer.from(bytes.subarray(start));
  }

  end(): void {
    if (this.#rest.length > 0) this.#reader.torn(this.#file, this.#number + 1, this.#rest.length);
  }
}

/** Throws `CompressedFileError` for a compressed file. */
export function readLines(file: string, reader: LineReader): void {
  refuseCompressed(file);
  const lines = new Lines(file, reader);
  const fd = openSync(file, "r");
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    while (!lines.isOverlong) {
      const count = readSync(fd, chunk, 0, CHUNK_BYTES, null);
      if (count === 0) break;
      lines.add(chunk.subarray(0, count));
    }
    lines.end();
  } finally {
    closeSync(fd);
  }
}

/** Works like `readLines`, and also reads gzip, which Node streams only asynchronously. */
export async function readLinesOrGzip(file: string, reader: LineReader): Promise<void> {
  if (!isGzip(file)) return readLines(file, reader);
  const lines = new Lines(file, reader);
  try {
    await pipeline(
      createReadStream(file),
      createGunzip({ chunkSize: CHUNK_BYTES }),
      async (chunks: AsyncIterable<Buffer>) => {
        for await (const chunk of chunks) lines.add(chunk);
      },
    );
  } catch (cause) {
    throw new CompressedFileError(`${file} cannot be decompressed: ${asError(cause).message}`, { cause });
  }
  lines.end();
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
