/** Finds places in the segments of a stream without reading all of them. */
import { LINE_FEED } from "@strongroom/runtime";
import type { Position } from "../consumer/position.ts";
import { wholeLines } from "../consumer/stream-reader.ts";
import type { AuditDisk } from "../stream/disk.ts";
import type { SegmentName } from "../stream/names.ts";
import { segmentTail } from "../stream/tail.ts";
import { summaryOf } from "./record-filter.ts";

const CHUNK_BYTES = 64 * 1024;

interface Lines {
  /** The offset of the first line. */
  readonly start: number;
  /** Including line breaks. */
  readonly lines: readonly Uint8Array[];
}

/** The position after the last whole record of a stream. */
export function endOf(disk: AuditDisk, segments: readonly SegmentName[]): Position & { readonly ended: boolean } {
  for (const { name, segment } of segments.toReversed()) {
    const { head, endOffset } = segmentTail(disk, name);
    if (head !== undefined) return { segment, offset: endOffset, seq: head.link.seq, ended: head.ended };
  }
  return { segment: 1, offset: 0, seq: 0, ended: false };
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

/** The last whole lines before the offset `end`: about a chunk, and at least one if there is any. */
export function linesBefore(disk: AuditDisk, name: string, end: number): Lines {
  for (let length = CHUNK_BYTES; ; length *= 2) {
    const from = Math.max(0, end - length);
    const bytes = disk.read(name, from, end - from);
    const first = from === 0 ? 0 : bytes.indexOf(LINE_FEED) + 1;
    const lines = wholeLines(bytes.subarray(first));
    if (lines.length > 0 || from === 0) return { start: from + first, lines };
  }
}
