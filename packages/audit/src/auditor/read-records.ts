/** Reads and follows audit files. A segment is known by its name and any other file by its inode, so neither a compression nor a rotation loses or repeats a record. */
import { type FileHandle, open, stat } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseLink, parseRecord } from "../stream/chain.ts";
import { isSegmentFile } from "../stream/names.ts";
import { compressedFileOf, contentOf } from "../stream/segment-files.ts";
import { auditFilesOf, MAX_LINE_BYTES, OTHER_COMPRESSION, refuseCompressed } from "../verify-files.ts";

/** The most used members of a record. docs/formats/audit.md defines all. */
export interface AuditRecord {
  readonly time: string;
  /** `request`, `response`, `refused`, `ceremony`, `member-unseal` or `stream`. */
  readonly type: string;
  readonly stream: string;
  readonly seq: number;
  readonly prev: string;
  readonly auth?: { readonly display_name?: string; readonly entity_id?: string; readonly [member: string]: unknown };
  readonly request?: {
    readonly id?: string;
    readonly operation?: string;
    readonly path?: string;
    readonly remote_address?: string;
    readonly [member: string]: unknown;
  };
  readonly error?: string;
  readonly [member: string]: unknown;
}

export interface ReadOptions {
  /** Waits for new records until `signal` is aborted. */
  readonly follow?: boolean;
  /** The `seq` of the last record to skip, for each stream. */
  readonly after?: Readonly<Record<string, number>>;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
}

type FileId = string | bigint;

interface OpenFile {
  /** Or the path of a compressed segment, which is complete; undefined once that is read. */
  source: FileHandle | string | undefined;
  /** The position after the last whole line that was read. */
  offset: number;
}

const POLL_MS = 100;
const CHUNK_BYTES = 256 * 1024;

/**
 * Yields the records at `path`: a node's audit directory, a device's file, or a directory of rotated files. Each stream
 * is in order, except that a device may repeat records after a crash. Nothing is verified, and lines that are not
 * records are skipped. Throws Node's error for unreadable files.
 */
export async function* readRecords(path: string, options: ReadOptions = {}): AsyncGenerator<AuditRecord, void> {
  const { follow = false, after = {}, signal } = options;
  const files = new Map<FileId, OpenFile>();
  try {
    do {
      const listed = await openFiles(path, files);
      // A file that was moved away or deleted is older than the others, and may have unread records.
      const gone = [...files.keys()].filter((id) => !listed.includes(id));
      for (const file of [...gone, ...listed].flatMap((id) => files.get(id) ?? [])) {
        for await (const record of newRecords(file)) {
          if (signal?.aborted) return;
          if (record.seq > (after[record.stream] ?? 0)) yield record;
        }
      }
      // The server writes to a moved file until it has created the next one.
      for (const id of listed.length === 0 ? [] : gone) {
        await close(files.get(id));
        files.delete(id);
      }
      if (follow) await delay(POLL_MS);
    } while (follow && !signal?.aborted);
  } finally {
    await Promise.all([...files.values()].map(close));
  }
}

/** Adds the new files at `path` to `files`, and returns the ids of all in the order of their records. */
async function openFiles(path: string, files: Map<FileId, OpenFile>): Promise<readonly FileId[]> {
  const found: { readonly id: FileId; readonly rank: number }[] = [];
  try {
    for (const name of auditFilesOf(path).filter((file) => file === path || !OTHER_COMPRESSION.test(file))) {
      if (isSegmentFile(basename(name)) || compressedFileOf(name) !== undefined) {
        if (!files.has(name)) files.set(name, { source: await openSegment(name), offset: 0 });
        found.push({ id: name, rank: 0 });
        continue;
      }
      let status = await stat(name, { bigint: true });
      if (!files.has(status.ino)) {
        refuseCompressed(name);
        const handle = await open(name, "r");
        status = await handle.stat({ bigint: true });
        if (files.has(status.ino)) await handle.close();
        else files.set(status.ino, { source: handle, offset: 0 });
      }
      found.push({ id: status.ino, rank: Number(status.mtimeMs) });
    }
  } catch (error) {
    // A rotation or the node's retention is under way.
    if ((error as NodeJS.ErrnoException).code === "ENOENT" && files.size > 0) return [];
    throw error;
  }
  return found.sort((a, b) => a.rank - b.rank).map(({ id }) => id);
}

/** A plain file that is open stays readable when the node replaces it by its compressed form. */
async function openSegment(name: string): Promise<FileHandle | string> {
  const opened = compressedFileOf(name) ?? open(name, "r");
  if (typeof opened === "string") return opened;
  return opened.catch((error: unknown) => compressedFileOf(name) ?? Promise.reject(error));
}

async function close(file: OpenFile | undefined): Promise<void> {
  if (typeof file?.source === "object") await file.source.close();
}

async function* newRecords(file: OpenFile): AsyncGenerator<AuditRecord, void> {
  const { source } = file;
  if (typeof source === "object") return yield* appendedRecords(file, source);
  file.source = undefined;
  try {
    for (const lines of source === undefined ? [] : contentOf(source)) yield* recordsIn(lines);
  } catch (error) {
    // The node's retention has deleted it.
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
}

async function* appendedRecords(file: OpenFile, handle: FileHandle): AsyncGenerator<AuditRecord, void> {
  const { size } = await handle.stat();
  // logrotate's copytruncate empties the file in place.
  if (size < file.offset) file.offset = 0;
  for (let length = CHUNK_BYTES; file.offset < size; ) {
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, file.offset);
    const end = buffer.subarray(0, bytesRead).lastIndexOf(0x0a);
    if (end < 0 && bytesRead < length) return;
    if (end < 0) {
      if (length < MAX_LINE_BYTES) length *= 2;
      else file.offset += length;
      continue;
    }
    file.offset += end + 1;
    yield* recordsIn(buffer.subarray(0, end + 1));
  }
}

function* recordsIn(lines: Buffer): Generator<AuditRecord> {
  for (const line of lines.toString().split("\n").slice(0, -1)) {
    const record = parseLink(line) === undefined ? undefined : parseRecord(line);
    if (record !== undefined) yield record as AuditRecord;
  }
}
