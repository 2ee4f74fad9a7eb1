/** The end of a stream's files: the last whole record, and what a crash left behind it. */
import { LINE_FEED } from "@strongroom/runtime";
import { lineHash, type ParsedLink, parseLink, parseRecord } from "./chain.ts";
import type { AuditDisk } from "./disk.ts";
import { bufferOf, wholeLines } from "./lines.ts";
import type { SegmentName } from "./names.ts";

interface StreamHead {
  readonly link: ParsedLink;
  /** The hash of the line. */
  readonly hash: string;
  /** True if the record ends the stream. */
  readonly ended: boolean;
  /** True if that end was written after a crash. */
  readonly recovered: boolean;
}

type PlacedHead = StreamHead & { readonly segment: number; readonly offset: number };

export interface SegmentTail {
  /** Undefined if the segment has no whole record. */
  readonly head: StreamHead | undefined;
  /** The offset after that record. */
  readonly endOffset: number;
  /** Bytes after the last line break, or lines that are not records. */
  readonly tornBytes: number;
  /** True if the file ends within a line. */
  readonly midLine: boolean;
}

interface Lines {
  /** The offset of the first line. */
  readonly start: number;
  /** Including line breaks. */
  readonly lines: readonly Uint8Array[];
}

const CHUNK_BYTES = 64 * 1024;
const ENDED = /"type":"stream","event":"end"(,"reason":"recovered")?/;

/** The last record of `segments`, which are one stream's in order, and the position after it; undefined if there is none. */
export function streamHead(disk: AuditDisk, segments: readonly SegmentName[]): PlacedHead | undefined {
  for (const { name, segment } of segments.toReversed()) {
    const { head, endOffset } = segmentTail(disk, name);
    if (head !== undefined) return { ...head, segment, offset: endOffset };
  }
  return undefined;
}

/** Reads backwards to the last whole record. */
export function segmentTail(disk: AuditDisk, name: string): SegmentTail {
  const size = disk.stat(name)?.bytes ?? 0;
  const midLine = size > 0 && disk.read(name, size - 1, 1)[0] !== LINE_FEED;
  for (let end = size; end > 0; ) {
    const { start, lines } = linesBefore(disk, name, end);
    end = lines.reduce((offset, line) => offset + line.length, start);
    for (const line of lines.toReversed()) {
      const head = headOf(line.subarray(0, -1));
      if (head !== undefined) return { head, endOffset: end, tornBytes: size - end, midLine };
      end -= line.length;
    }
  }
  return { head: undefined, endOffset: 0, tornBytes: size, midLine };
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

function headOf(line: Uint8Array): StreamHead | undefined {
  const text = bufferOf(line).toString("utf8");
  const link = parseLink(text);
  if (link === undefined || parseRecord(text) === undefined) return undefined;
  const end = ENDED.exec(text.slice(0, 200));
  return { link, hash: lineHash(line), ended: end !== null, recovered: end?.[1] !== undefined };
}
