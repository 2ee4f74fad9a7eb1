/** Searches the audit directory of a node. It blocks its thread, so a server gives it one of its own. */
import { LINE_FEED } from "@strongroom/runtime";
import { BLOCK_BYTES, showsDamage } from "../stream/compressed-segment.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { bufferOf, TIME_END, timeMsOf, wholeLines } from "../stream/lines.ts";
import { type SegmentName, segmentsOf } from "../stream/names.ts";
import { REFUSED_OWNER } from "../stream/owners.ts";
import { AbsentSpans, absenceOf, type ClientAbsence } from "./client-absence.ts";
import { Collector } from "./collector.ts";
import { type ExpiredRecords, Expiry, expiryGaps, type Segment } from "./expiry.ts";
import { type IndexedBlock, readIndex } from "./segment-index.ts";
import type { SearchGap, SearchPage, SearchQuery } from "./types.ts";

/** The times in a stream only rise, unless the node's clock is set back. Steps up to this size hide no record. */
export const CLOCK_STEP_MS = 5_000;
/** The search looks this far beyond its period for the responses of the requests in it. */
const RESPONSE_MS = 600_000;

/** How far the searches for the readers of one secret have come. */
interface SearchProgress {
  /** The result of the last search, whose period began no later. */
  readonly page: SearchPage | undefined;
  /** The bytes of each segment that `page` accounts for. A search advances them. */
  readonly offsets: Map<string, number>;
}

export interface SearchOptions {
  /** With it, the search reads only the records that are new. It is for `only: "readers"` without an end. */
  readonly progress?: SearchProgress;
  /** The key of the segments' indexes. Without it, the search reads every block of its period. */
  readonly indexKey?: Uint8Array;
  /** What earlier searches have learned of a client. A search for a client uses and updates it. */
  readonly absence?: ClientAbsence;
}

/** A segment, with what lets a search skip parts of it. */
interface SearchedSegment {
  readonly name: string;
  readonly blocks: readonly IndexedBlock[];
  readonly absence: ClientAbsence | undefined;
}

export function searchStreams(disk: AuditDisk, query: SearchQuery, options: SearchOptions = {}): SearchPage {
  const { progress, indexKey } = options;
  const collector = new Collector(query);
  const { page: earlier, offsets = new Map<string, number>() } = progress ?? {};
  if (earlier !== undefined) collector.continueFrom(earlier);
  const sinceMs = collector.since === "" ? 0 : Date.parse(collector.since);
  const files = disk.list();
  const absence = options.absence && absenceOf(options.absence, collector.clientTexts, files);
  const streams = streamsOf(disk, files);
  const expiry = new Expiry(disk, files, streams);
  const gaps: SearchGap[] = [];
  for (const segments of streams) {
    for (const [i, segment] of segments.entries()) {
      if (isPast(collector, segment.firstMs)) break;
      const lastMs = segments[i + 1]?.firstMs ?? lastTimeMs(disk, segment);
      if (lastMs + CLOCK_STEP_MS < sinceMs) continue;
      const blocks = (indexKey && readIndex(disk, segment.name, indexKey)) ?? [];
      const outcome = readSegment(
        disk,
        { name: segment.name, blocks, absence: blocks.length === 0 ? absence : undefined },
        collector,
        offsets,
      );
      if (outcome === "deleted") expiry.add(segment.stream, lastMs);
      if (outcome === "damaged")
        gaps.push({ node: "", kind: "missing", message: `a part of ${segment.name} is damaged` });
    }
    collector.settle();
  }
  const page = collector.page();
  return { ...page, gaps: [...page.gaps, ...gaps, ...expiryGaps(expiry.records(), sinceMs, query.tenant)] };
}

/** Returns what retention has deleted from a directory. */
export function expiredRecords(disk: AuditDisk): readonly ExpiredRecords[] {
  const files = disk.list();
  return new Expiry(disk, files, streamsOf(disk, files)).records();
}

/** Returns the time since which a directory has all records but those of refusals, or undefined if it has none. */
export function coveredSinceMs(disk: AuditDisk): number | undefined {
  const files = disk.list();
  const streams = streamsOf(disk, files);
  const starts = streams.flatMap(([first]) =>
    first === undefined || Number.isNaN(first.firstMs) ? [] : first.firstMs,
  );
  const expired = new Expiry(disk, files, streams).records().filter(({ owner }) => owner !== REFUSED_OWNER);
  return starts.length === 0 ? undefined : Math.max(Math.min(...starts), ...expired.map(({ untilMs }) => untilMs));
}

function streamsOf(disk: AuditDisk, files: readonly string[]): readonly (readonly Segment[])[] {
  return [...Map.groupBy(described(disk, segmentsOf(files)), ({ stream }) => stream).values()];
}

/** Leaves out the segments that have no record yet, or that retention has just deleted. */
function described(disk: AuditDisk, names: readonly SegmentName[]): Segment[] {
  return names.flatMap((segment) => {
    const start = readIfPresent(disk, segment.name, 0, TIME_END);
    const stat = disk.stat(segment.name);
    if (start === undefined || stat === undefined || start.length === 0) return [];
    return [{ ...segment, firstMs: timeMsOf(start), changedMs: stat.changedMs }];
  });
}

/** Retention may delete the segment before all of it is read. */
function readSegment(
  disk: AuditDisk,
  { name, blocks, absence }: SearchedSegment,
  collector: Collector,
  offsets: Map<string, number>,
): "read" | "deleted" | "damaged" {
  const stat = disk.stat(name);
  if (stat === undefined) return "deleted";
  const spans = absence && new AbsentSpans(absence, name, stat);
  const isCompressed = stat.compressedBytes !== undefined;
  let isDamaged = false;
  const chunk = Buffer.allocUnsafe(BLOCK_BYTES);
  let current = 0;
  let offset = startOf(offsets.get(name), stat.bytes);
  for (let length = BLOCK_BYTES; offset < stat.bytes; offsets.set(name, offset)) {
    while ((blocks[current]?.end ?? stat.bytes) <= offset) current++;
    const block = blocks[current];
    const skippedTo = unneededEnd(block, collector) ?? spans?.endFrom(offset);
    if (skippedTo !== undefined) {
      offset = skippedTo;
      continue;
    }
    // A read beyond the block would decompress the next one too.
    const bytes = readIfPresent(disk, name, offset, (block?.end ?? offset + length) - offset, chunk);
    if (bytes === undefined) return "deleted";
    isDamaged ||= isCompressed && showsDamage(bytes);
    const lines = bytes.subarray(0, bytes.lastIndexOf(LINE_FEED) + 1);
    if (isPast(collector, timeMsOf(bytes)) || (lines.length === 0 && bytes.length < length)) break;
    if (spans === undefined || isDamaged || collector.mayConcernClient(lines)) collector.read(lines);
    else spans.add(offset, offset + lines.length);
    offset += lines.length;
    length = lines.length === 0 ? 2 * length : BLOCK_BYTES;
  }
  // The next search must find the damage too.
  if (isDamaged) offsets.delete(name);
  return isDamaged ? "damaged" : "read";
}

/** A segment that has become shorter is read again. */
function startOf(knownBytes: number | undefined, bytes: number): number {
  return knownBytes !== undefined && knownBytes <= bytes ? knownBytes : 0;
}

/** Returns the end of a block that its filter excludes. */
function unneededEnd(block: IndexedBlock | undefined, collector: Collector): number | undefined {
  return block === undefined || collector.needs(block.filter) ? undefined : block.end;
}

export function isPast({ until, isWaiting }: Collector, timeMs: number): boolean {
  return timeMs > Date.parse(until) + (isWaiting ? RESPONSE_MS : CLOCK_STEP_MS);
}

function lastTimeMs(disk: AuditDisk, { name }: Segment): number {
  const offset = Math.max(0, (disk.stat(name)?.bytes ?? 0) - BLOCK_BYTES);
  const last = wholeLines(readIfPresent(disk, name, offset, BLOCK_BYTES) ?? new Uint8Array(0)).at(-1);
  return last === undefined ? Number.NaN : timeMsOf(last);
}

function readIfPresent(disk: AuditDisk, ...[name, ...range]: Parameters<AuditDisk["read"]>): Buffer | undefined {
  try {
    return bufferOf(disk.read(name, ...range));
  } catch (error) {
    if (disk.stat(name) === undefined) return undefined;
    throw error;
  }
}
