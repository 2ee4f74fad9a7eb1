/** Compresses the complete segments of an audit directory, on the thread that indexes them. */
import { spareBytes } from "@strongroom/storage";
import type { AuditDisk } from "../stream/disk.ts";
import type { NodeAuditDisk } from "../stream/node-disk.ts";
import { UNFINISHED_SUFFIX } from "../stream/segment-files.ts";
import { indexableSegments } from "./index-segments.ts";
import { keepingIndex } from "./segment-index.ts";

/** Devices, the archive and programs that follow the directory have usually read a segment by then. */
const SETTLED_MS = 300_000;
/** The part of a segment's size that the disk must have to spare, so that no record is deleted to make room. */
const NEEDED_SHARE = 1 / 2;

/** Returns the complete segments that are due, the oldest stream first. */
export function compressibleSegments(disk: AuditDisk, nowMs: number): readonly string[] {
  return indexableSegments(
    disk,
    ({ bytes, compressedBytes, changedMs }) =>
      compressedBytes === undefined && nowMs - changedMs >= SETTLED_MS && hasRoom(disk, bytes),
  );
}

/** `key` is that of the indexes. It blocks its thread. Throws the first error, after it has tried all segments. */
export function compressSegments(disk: NodeAuditDisk, names: readonly string[], key: Uint8Array): void {
  for (const name of disk.list()) if (name.endsWith(UNFINISHED_SUFFIX)) disk.remove(name);
  const errors: unknown[] = [];
  for (const name of names) {
    try {
      if (hasRoom(disk, disk.stat(name)?.bytes ?? 0)) keepingIndex(disk, name, key, () => disk.compress(name));
    } catch (error) {
      // Retention may have deleted the segment meanwhile.
      if (disk.stat(name) !== undefined) errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

function hasRoom(disk: AuditDisk, bytes: number): boolean {
  return spareBytes(disk.level(), "deliveredRecords") >= bytes * NEEDED_SHARE;
}
