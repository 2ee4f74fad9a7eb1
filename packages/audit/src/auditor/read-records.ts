/** Reads and follows audit files. Files are known by their inode, so a rotation neither loses nor repeats a record. */
import { type FileHandle, open, stat } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseLink, parseRecord } from "../stream/chain.ts";
import { segmentsOf } from "../stream/names.ts";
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

interface OpenFile {
  readonly handle: FileHandle;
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
  const files = new Map<bigint, OpenFile>();
  try {
    do {
      const listed = await openFiles(path, files);
      // A file that was moved away or deleted is older than the others, and may have unread records.
      const gone = [...files.keys()].filter((inode) => !listed.includes(inode));
      for (const file of [...gone, ...listed].flatMap((inode) => files.get(inode) ?? [])) {
        for await (const record of newRecords(file)) {
          if (signal?.aborted) return;
          if (record.seq > (after[record.stream] ?? 0)) yield record;
        }
      }
      // The server writes to a moved file until it has created the next one.
      for (const inode of listed.length === 0 ? [] : gone) {
        await files.get(inode)?.handle.close();
        files.delete(inode);
      }
      if (follow) await delay(POLL_MS);
    } while (follow && !signal?.aborted);
  } finally {
    await Promise.all([...files.values()].map(({ handle }) => handle.close()));
  }
}

/** Adds the new files at `path` to `files`, and returns the inodes of all in the order of their records. */
async function openFiles(path: string, files: Map<bigint, OpenFile>): Promise<readonly bigint[]> {
  const found: { readonly inode: bigint; readonly rank: number }[] = [];
  try {
    for (const name of auditFilesOf(path).filter((file) => file === path || !OTHER_COMPRESSION.test(file))) {
      let status = await stat(name, { bigint: true });
      if (!files.has(status.ino)) {
        refuseCompressed(name);
        const handle = await open(name, "r");
        status = await handle.stat({ bigint: true });
        if (files.has(status.ino)) await handle.close();
        else files.set(status.ino, { handle, offset: 0 });
      }
      found.push({ inode: status.ino, rank: segmentsOf([basename(name)]).length > 0 ? 0 : Number(status.mtimeMs) });
    }
  } catch (error) {
    // A rotation or the node's retention is under way.
    if ((error as NodeJS.ErrnoException).code === "ENOENT" && files.size > 0) return [];
    throw error;
  }
  return found.sort((a, b) => a.rank - b.rank).map(({ inode }) => inode);
}

async function* newRecords(file: OpenFile): AsyncGenerator<AuditRecord, void> {
  const { size } = await file.handle.stat();
  // logrotate's copytruncate empties the file in place.
  if (size < file.offset) file.offset = 0;
  for (let length = CHUNK_BYTES; file.offset < size; ) {
    const { buffer, bytesRead } = await file.handle.read(Buffer.allocUnsafe(length), 0, length, file.offset);
    const end = buffer.subarray(0, bytesRead).lastIndexOf(0x0a);
    if (end < 0 && bytesRead < length) return;
    if (end < 0) {
      if (length < MAX_LINE_BYTES) length *= 2;
      else file.offset += length;
      continue;
    }
    file.offset += end + 1;
    for (const line of buffer.toString("utf8", 0, end).split("\n")) {
      const record = parseLink(line) === undefined ? undefined : parseRecord(line);
      if (record !== undefined) yield record as AuditRecord;
    }
  }
}
