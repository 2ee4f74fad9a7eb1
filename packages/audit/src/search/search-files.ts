/** Searches the files of a device, or copies of a node's audit directory, without a server. */
import { createReadStream } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { asError, LINE_FEED, StrongroomError } from "@strongroom/runtime";
import { OTHER_COMPRESSION } from "../verify-files.ts";
import { Collector, RECORD_START } from "./collector.ts";
import { Coverage } from "./coverage.ts";
import type { SearchPage, SearchQuery } from "./types.ts";

/** A file cannot be read to its end, or no file has an audit record. */
class AuditFileError extends StrongroomError {
  readonly code = "bad_audit_file";
}

const CHUNK_BYTES = 256 * 1024;
const LINE_BYTES_MAX = 16 * 1024 * 1024;
const GZIP_START = "\u001f\u008b";

/** `paths` are files, plain or gzipped, and directories of them, in any order. Throws `AuditFileError` and Node's errors. */
export async function searchFiles(paths: readonly string[], query: SearchQuery): Promise<SearchPage> {
  const [collector, coverage] = [new Collector(query, true), new Coverage()];
  await readFiles(paths, (lines) => {
    collector.read(lines);
    coverage.read(lines);
  });
  if (coverage.isEmpty) throw new AuditFileError(`there are no audit records in ${paths.join(", ")}`);
  const page = collector.page();
  return { ...page, gaps: [...page.gaps, ...coverage.gaps(query)] };
}

/** Passes on whole lines of the files that `searchFiles` would read, and throws like it. */
export async function readFiles(paths: readonly string[], onLines: (lines: Buffer) => void): Promise<void> {
  for (const path of paths) {
    for (const file of await filesOf(path)) {
      await readFile(file, onLines).catch((cause: unknown) => {
        throw new AuditFileError(`${file}: ${asError(cause).message}`, { cause });
      });
    }
  }
}

async function filesOf(path: string): Promise<string[]> {
  const given = await stat(path);
  if (given.isFile()) return [path];
  if (!given.isDirectory()) throw new AuditFileError(`${path} is neither a file nor a directory`);
  const files = [];
  for (const name of (await readdir(path)).sort()) {
    const file = join(path, name);
    if (!(await stat(file)).isFile()) continue;
    const start = await startOf(file);
    if (start === RECORD_START || start.startsWith(GZIP_START) || OTHER_COMPRESSION.test(name)) files.push(file);
  }
  return files;
}

async function startOf(file: string): Promise<string> {
  const chunks = await createReadStream(file, { end: RECORD_START.length - 1, encoding: "latin1" }).toArray();
  return chunks.join("");
}

/** An incomplete last line is left out: a server may be writing it. */
async function readFile(file: string, onLines: (lines: Buffer) => void): Promise<void> {
  if (OTHER_COMPRESSION.test(file)) throw new Error("only gzip is supported; decompress the file first");
  const split = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
    let rest: Buffer = Buffer.alloc(0);
    for await (const chunk of chunks) {
      const bytes = Buffer.concat([rest, chunk]);
      const end = bytes.lastIndexOf(LINE_FEED) + 1;
      onLines(bytes.subarray(0, end));
      rest = bytes.subarray(end);
      if (rest.length > LINE_BYTES_MAX) throw new Error("a line is too long for an audit record");
    }
  };
  const isGzip = (await startOf(file)).startsWith(GZIP_START);
  const source = createReadStream(file, { highWaterMark: CHUNK_BYTES });
  await (isGzip ? pipeline(source, createGunzip({ chunkSize: CHUNK_BYTES }), split) : pipeline(source, split));
}
