/** Keeps the indexes of an audit directory in step with its segments. */
import { spareBytes } from "@strongroom/storage";
import { BLOCK_BYTES } from "../stream/compressed-segment.ts";
import type { AuditDisk, FileStat } from "../stream/disk.ts";
import { segmentsOf } from "../stream/names.ts";
import { segmentTail } from "../stream/tail.ts";
import { INDEX_SUFFIX, readIndex, writeIndex } from "./segment-index.ts";

/** Returns the complete segments that have more than one block. */
export function indexableSegments(disk: AuditDisk, selects = (_stat: FileStat): boolean => true): readonly string[] {
  return segmentsOf(disk.list())
    .filter(({ name, stream }, i, all) => {
      const stat = disk.stat(name);
      if (stat === undefined || stat.bytes <= BLOCK_BYTES || !selects(stat)) return false;
      return all[i + 1]?.stream === stream || segmentTail(disk, name).head?.ended === true;
    })
    .map(({ name }) => name);
}

/**
 * Writes the indexes that are missing or invalid, the newest first, while the disk has room that no record needs. It blocks
 * its thread. Throws the first error, after it has tried all segments.
 */
export function indexSegments(disk: AuditDisk, key: Uint8Array): void {
  const errors: unknown[] = [];
  for (const name of indexableSegments(disk).toReversed()) {
    if (spareBytes(disk.level(), "deliveredRecords") <= 0) break;
    try {
      if (readIndex(disk, name, key) === undefined) writeIndex(disk, name, key);
    } catch (error) {
      // Retention may have deleted the segment meanwhile.
      if (disk.stat(name) !== undefined) errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

/** Removes those indexes among the file `names` whose segments are gone. Throws the disk's error. */
export function removeSpentIndexes(disk: AuditDisk, names: readonly string[]): void {
  const present = new Set(names);
  for (const name of names)
    if (name.endsWith(INDEX_SUFFIX) && !present.has(name.slice(0, -INDEX_SUFFIX.length))) disk.remove(name);
}
