/** Finds places in the segments of a stream without reading all of them. */
import type { Position } from "../consumer/position.ts";
import type { AuditDisk } from "../stream/disk.ts";
import type { SegmentName } from "../stream/names.ts";
import { linesBefore, segmentTail, streamHead } from "../stream/tail.ts";
import { summaryOf } from "./record-filter.ts";

const CHUNK_BYTES = 64 * 1024;

/** The position after the last whole record of a stream. */
export function endOf(disk: AuditDisk, segments: readonly SegmentName[]): Position & { readonly ended: boolean } {
  const { segment = 1, offset = 0, link, ended = false } = streamHead(disk, segments) ?? {};
  return { segment, offset, seq: link?.seq ?? 0, ended };
}

/** The beginning of a line at or shortly before the record that follows `seq`, by binary search. */
export function seek(disk: AuditDisk, segments: readonly SegmentName[], seq: number): Position {
  const found = segments.find(({ name }) => (segmentTail(disk, name).head?.link.seq ?? 0) > seq);
  if (found === undefined) return { segment: segments.at(-1)?.segment ?? 1, offset: 0, seq };
  let [offset, low, high] = [0, 0, disk.stat(found.name)?.bytes ?? 0];
  while (high - low > CHUNK_BYTES) {
    const middle = Math.floor((low + high) / 2);
    const { start, lines } = linesBefore(disk, found.name, middle);
    const first = lines[0] && summaryOf(lines[0]);
    if (first !== undefined && first.seq <= seq) [offset, low] = [start, middle];
    else high = middle;
  }
  return { segment: found.segment, offset, seq };
}
