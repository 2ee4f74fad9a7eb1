/** Finds the files for `verifyStream` and reads their lines, with constant memory. */
import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { StrongroomError } from "@strongroom/runtime";
import { segmentsOf } from "./stream/names.ts";

const CHUNK_BYTES = 1024 * 1024;
const LINE_BREAK = 0x0a;
export const MAX_LINE_BYTES: number = 16 * 1024 * 1024;
const RECORD_START = Buffer.from('{"time":"');
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);

/** A rotated file is compressed, so its records cannot be read. */
class CompressedFileError extends StrongroomError {
  readonly code = "compressed_audit_file";
}

/**
 * The file itself; for a node's audit directory its segments; for any other directory the files with audit records, as
 * left by devices and log rotation. Throws Node's error for unreadable files, and `CompressedFileError`.
 */
export function auditFilesOf(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) {
    refuseCompressed(path, firstBytes(path));
    return [path];
  }
  const names = readdirSync(path);
  const segments = segmentsOf(names);
  if (segments.length > 0) return segments.map(({ name }) => join(path, name));
  return names
    .sort()
    .map((name) => join(path, name))
    .filter((file) => {
      if (!statSync(file).isFile()) return false;
      const start = firstBytes(file);
      refuseCompressed(file, start);
      return start.equals(RECORD_START);
    });
}

export interface LineReader {
  line(file: string, line: number, bytes: Uint8Array): void;
  /** The file ends with `bytes` bytes without a line break. */
  torn(file: string, line: number, bytes: number): void;
}

export function readLines(file: string, reader: LineReader): void {
  const fd = openSync(file, "r");
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    let rest: Buffer = Buffer.alloc(0);
    let lineNumber = 0;
    for (;;) {
      const count = readSync(fd, chunk, 0, CHUNK_BYTES, null);
      if (count === 0) break;
      const bytes = rest.length === 0 ? chunk.subarray(0, count) : Buffer.concat([rest, chunk.subarray(0, count)]);
      let start = 0;
      for (let end = bytes.indexOf(LINE_BREAK); end >= 0; end = bytes.indexOf(LINE_BREAK, start)) {
        reader.line(file, ++lineNumber, bytes.subarray(start, end));
        start = end + 1;
      }
      rest = Buffer.from(bytes.subarray(start));
      if (rest.length > MAX_LINE_BYTES) break;
    }
    if (rest.length > 0) reader.torn(file, lineNumber + 1, rest.length);
  } finally {
    closeSync(fd);
  }
}

function firstBytes(file: string): Buffer {
  const fd = openSync(file, "r");
  try {
    const bytes = Buffer.alloc(RECORD_START.length);
    return bytes.subarray(0, readSync(fd, bytes, 0, bytes.length, 0));
  } finally {
    closeSync(fd);
  }
}

function refuseCompressed(file: string, start: Buffer): void {
  if (!start.subarray(0, GZIP_MAGIC.length).equals(GZIP_MAGIC)) return;
  throw new CompressedFileError(`${file} is compressed: decompress it first, for example with gunzip`);
}

/** Returns undefined unless `text` is a JSON object. */
export function parseRecord(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const record: unknown = JSON.parse(text);
    return typeof record === "object" && record !== null ? (record as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
