/** Searches the audit directory of a node. It blocks its thread, so a server gives it one of its own. */
import { wholeLines } from "../consumer/stream-reader.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { type SegmentName, segmentsOf } from "../stream/names.ts";
import { segmentTail } from "../stream/tail.ts";
import { Collector, RECORD_START } from "./collector.ts";
import { TIME_LENGTH } from "./page.ts";
import type { SearchGap, SearchPage, SearchQuery } from "./types.ts";

interface Segment extends SegmentName {
  readonly firstMs: number;
  readonly changedMs: number;
}

/** Small enough to stay in the processor's cache between the read and the search. */
const CHUNK_BYTES = 256 * 1024;
const LINE_BREAK = 0x0a;
/** The times in a stream only rise, unless the node's clock is set back. Steps up to this size hide no record. */
const CLOCK_STEP_MS = 5_000;
/** The search looks this far beyond its period for the responses of the requests in it. */
const RESPONSE_MS = 600_000;

export function searchStreams(disk: AuditDisk, query: SearchQuery): SearchPage {
  const collector = new Collector(query);
  const sinceMs = collector.since === "" ? 0 : Date.parse(collector.since);
  const names = segmentsOf(disk.list());
  const streams = [...Map.groupBy(described(disk, names), ({ stream }) => stream).values()];
  let expiredMs = expiredUntilMs(disk, names, streams);
  for (const segments of streams) {
    for (const [i, segment] of segments.entries()) {
      if (isPast(collector, segment.firstMs)) break;
      const lastMs = segments[i + 1]?.firstMs ?? lastTimeMs(disk, segment);
      if (lastMs + CLOCK_STEP_MS < sinceMs) continue;
      if (!readSegment(disk, segment.name, collector)) expiredMs = Math.max(expiredMs, lastMs);
    }
    collector.settle();
  }
  const page = collector.page();
  return expiredMs > sinceMs ? { ...page, gaps: [...page.gaps, expired(expiredMs)] } : page;
}

function expired(untilMs: number): SearchGap {
  return { node: "", kind: "expired", message: `records before ${new Date(untilMs).toISOString()} have expired` };
}

/** Leaves out the segments that have no record yet, or that retention has just deleted. */
function described(disk: AuditDisk, names: readonly SegmentName[]): Segment[] {
  return names.flatMap((segment) => {
    const start = readIfPresent(disk, segment.name, 0, RECORD_START.length + TIME_LENGTH);
    const stat = disk.stat(segment.name);
    if (start === undefined || stat === undefined || start.length === 0) return [];
    return [{ ...segment, firstMs: timeMsOf(start), changedMs: stat.changedMs }];
  });
}

/** Returns a time before which segments were deleted, or 0 if none was. Streams and segments are numbered from 1. */
function expiredUntilMs(disk: AuditDisk, names: readonly SegmentName[], streams: readonly Segment[][]): number {
  const times = streams.flatMap((segments) =>
    segments.filter(({ segment }, i) => segment > (segments[i - 1]?.segment ?? 0) + 1).map(({ firstMs }) => firstMs),
  );
  if (new Set(names.map(({ number }) => number)).size < (names.at(-1)?.number ?? 0)) {
    // Retention deletes the complete segment with the oldest last write first, so a deleted stream ended before these.
    const complete = streams.flatMap((segments) =>
      segmentTail(disk, segments.at(-1)?.name ?? "").head?.ended === true ? segments : segments.slice(0, -1),
    );
    const oldestMs = complete.reduce((ms, { changedMs }) => Math.min(ms, changedMs), Number.POSITIVE_INFINITY);
    times.push(complete.length > 0 ? oldestMs : (streams.at(-1)?.[0]?.firstMs ?? 0));
  }
  return times.reduce((latest, ms) => (ms > latest ? ms : latest), 0);
}

/** Returns false if retention deleted the segment before all of it was read. */
function readSegment(disk: AuditDisk, name: string, collector: Collector): boolean {
  const size = disk.stat(name)?.bytes ?? 1;
  for (let [offset, length] = [0, CHUNK_BYTES]; offset < size; ) {
    const bytes = readIfPresent(disk, name, offset, length);
    if (bytes === undefined) return false;
    if (isPast(collector, timeMsOf(bytes))) break;
    const end = bytes.lastIndexOf(LINE_BREAK) + 1;
    if (end === 0 && bytes.length < length) break;
    collector.read(bytes.subarray(0, end));
    offset += end;
    length = end === 0 ? 2 * length : CHUNK_BYTES;
  }
  return true;
}

function isPast({ until, isWaiting }: Collector, timeMs: number): boolean {
  return timeMs > Date.parse(until) + (isWaiting ? RESPONSE_MS : CLOCK_STEP_MS);
}

function lastTimeMs(disk: AuditDisk, { name }: Segment): number {
  const offset = Math.max(0, (disk.stat(name)?.bytes ?? 0) - CHUNK_BYTES);
  const last = wholeLines(readIfPresent(disk, name, offset, CHUNK_BYTES) ?? new Uint8Array(0)).at(-1);
  return last === undefined ? Number.NaN : timeMsOf(last);
}

/** Returns NaN, for which no comparison holds and so nothing is skipped, unless `line` begins a record. */
function timeMsOf(line: Uint8Array): number {
  const text = Buffer.from(line.subarray(0, RECORD_START.length + TIME_LENGTH)).toString("latin1");
  return text.startsWith(RECORD_START) && text.endsWith("Z") ? Date.parse(text.slice(RECORD_START.length)) : Number.NaN;
}

function readIfPresent(disk: AuditDisk, name: string, offset: number, length: number): Buffer | undefined {
  try {
    const bytes = disk.read(name, offset, length);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  } catch (error) {
    if (disk.stat(name) === undefined) return undefined;
    throw error;
  }
}
