/** Cuts a node's segments into the pieces of the archive, and compares them with the pieces that it has. */
import { hash } from "node:crypto";
import { LINE_FEED, MIB } from "@strongroom/runtime";
import { parseLink } from "../stream/chain.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { bufferOf, timeMsOf } from "../stream/lines.ts";
import type { ArchivedSegment, Piece } from "./mark.ts";
import type { StoredObject } from "./objects.ts";

/** The lines of a piece that is not stored yet. */
export interface NextPiece {
  /** The pieces before it. */
  readonly kept: readonly Piece[];
  readonly lines: Buffer;
  readonly facts: Omit<Piece, keyof StoredObject>;
}

export const PIECE_BYTES: number = 8 * MIB;
/** A smaller last piece is written again with the new lines, so that a quiet month does not leave a file for each minute. */
const SMALL_PIECE_BYTES = MIB;
const DIGESTED_BYTES = 256;

export function archivedBytes({ pieces }: Pick<ArchivedSegment, "pieces">): number {
  return pieces.at(-1)?.end ?? 0;
}

/** Returns undefined if the first `size` bytes have no new line. The lines may be a view of `buffer`. Throws the disk's error. */
export function nextPiece(
  disk: AuditDisk,
  { name, pieces }: ArchivedSegment,
  { size, buffer }: { readonly size: number; readonly buffer: Buffer },
): NextPiece | undefined {
  const archived = archivedBytes({ pieces });
  const kept = archived - (pieces.at(-2)?.end ?? 0) < SMALL_PIECE_BYTES ? pieces.slice(0, -1) : pieces;
  const start = archivedBytes({ pieces: kept });
  for (let length = PIECE_BYTES; ; length *= 2) {
    const bytes = bufferOf(disk.read(name, start, Math.min(length, size - start), buffer));
    const lines = bytes.subarray(0, bytes.lastIndexOf(LINE_FEED) + 1);
    if (start + lines.length > archived) return { kept, lines, facts: factsOf(lines, start) };
    if (bytes.length < length) return undefined;
  }
}

/** True if the segment's file still begins with what is archived of it. Throws the disk's error. */
export function continuesOnDisk(disk: AuditDisk, { name, pieces }: ArchivedSegment): boolean {
  const last = pieces.at(-1);
  if (last === undefined) return true;
  const start = Math.max(pieces.at(-2)?.end ?? 0, last.end - DIGESTED_BYTES);
  return digestOf(disk.read(name, start, last.end - start)) === last.digest;
}

function factsOf(lines: Buffer, start: number): NextPiece["facts"] {
  // A crash may have left a line that is no record. The stream's end follows it.
  const last = lines.subarray(lines.lastIndexOf(LINE_FEED, -2) + 1);
  const firstMs = timeMsOf(lines) || 0;
  return {
    end: start + lines.length,
    firstMs,
    lastMs: timeMsOf(last) || Number.MAX_SAFE_INTEGER,
    lastSeq: parseLink(last.toString("latin1", Math.max(0, last.length - DIGESTED_BYTES), last.length - 1))?.seq ?? 0,
    digest: digestOf(lines.subarray(-DIGESTED_BYTES)),
  };
}

function digestOf(bytes: Uint8Array): string {
  return hash("sha256", bytes, "hex").slice(0, 16);
}
