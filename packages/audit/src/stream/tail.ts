/** The end of a stream's files: the last whole record, and what a crash left behind it. */
import { LINE_FEED } from "@strongroom/runtime";
import { lineHash, type ParsedLink, parseLink, parseRecord } from "./chain.ts";
import type { AuditDisk } from "./disk.ts";
import type { SegmentName } from "./names.ts";

export interface StreamHead {
  readonly link: ParsedLink;
  /** The hash of the line. */
  readonly hash: string;
  /** True if the record ends the stream. */
  readonly ended: boolean;
  /** True if that end was written after a crash. */
  readonly recovered: boolean;
}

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

const STEP_BYTES = 64 * 1024;
const ENDED = /"type":"stream","event":"end"(,"reason":"recovered")?/;

/** The end of `segments`, which are one stream's in order; undefined if it has no record. */
export function streamHead(disk: AuditDisk, segments: readonly SegmentName[]): StreamHead | undefined {
  for (const { name } of [...segments].reverse()) {
    const { head } = segmentTail(disk, name);
    if (head !== undefined) return head;
  }
  return undefined;
}

/** Reads backwards to the last whole record. */
export function segmentTail(disk: AuditDisk, name: string): SegmentTail {
  const size = disk.stat(name)?.bytes ?? 0;
  let start = size;
  let bytes: Uint8Array = new Uint8Array(0);
  while (start > 0) {
    const more = Math.min(STEP_BYTES, start);
    start -= more;
    bytes = Buffer.concat([disk.read(name, start, more), bytes]);
    const found = lastRecord(bytes, start === 0);
    if (found === undefined) continue;
    return {
      head: found.head,
      endOffset: start + found.end,
      tornBytes: bytes.length - found.end,
      midLine: bytes.at(-1) !== LINE_FEED,
    };
  }
  return { head: undefined, endOffset: 0, tornBytes: size, midLine: size > 0 && bytes.at(-1) !== LINE_FEED };
}

function lastRecord(bytes: Uint8Array, whole: boolean): { head: StreamHead; end: number } | undefined {
  let end = bytes.lastIndexOf(LINE_FEED);
  while (end >= 0) {
    const before = end === 0 ? -1 : bytes.lastIndexOf(LINE_FEED, end - 1);
    if (before < 0 && !whole) return undefined;
    const line = bytes.subarray(before + 1, end);
    const head = headOf(line);
    if (head !== undefined) return { head, end: end + 1 };
    end = before;
  }
  return undefined;
}

function headOf(line: Uint8Array): StreamHead | undefined {
  const text = Buffer.from(line.buffer, line.byteOffset, line.length).toString("utf8");
  const link = parseLink(text);
  if (link === undefined || parseRecord(text) === undefined) return undefined;
  const end = ENDED.exec(text.slice(0, 200));
  return { link, hash: lineHash(line), ended: end !== null, recovered: end?.[1] !== undefined };
}
