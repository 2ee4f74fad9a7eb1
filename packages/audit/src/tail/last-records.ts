/** Searches the streams of a node backwards for the newest records that a filter selects. */
import { copyBytes, sleep, type Timers } from "@strongroom/runtime";
import type { Position, Positions } from "../consumer/position.ts";
import type { AuditDisk } from "../stream/disk.ts";
import type { SegmentName } from "../stream/names.ts";
import { linesBefore } from "../stream/tail.ts";
import { type RecordFilter, selects, summaryOf } from "./record-filter.ts";

/** The account of the client. */
export interface TailBudget {
  /** Counts bytes that are kept until the next bookmark. Throws if the client may hold no more. */
  draw(bytes: number): void;
  /** Resolves at the client's next turn on the CPU. */
  pause(): Promise<void>;
}

interface Search {
  readonly streams: ReadonlyMap<string, readonly SegmentName[]>;
  readonly ends: Positions;
  readonly filter: RecordFilter;
  readonly count: number;
  readonly signal: AbortSignal;
}

interface Candidate {
  readonly line: Uint8Array;
  readonly timeMs: number;
  readonly isSelected: boolean;
}

interface LastRecords {
  /** The oldest first. */
  readonly lines: readonly Uint8Array[];
  /** True if the search reached a limit before it had enough. */
  readonly isCutShort: boolean;
}

const FOUND_BYTES_MAX = 16 * 1024 * 1024;
/** The client receives nothing during the search, so it must end within seconds. */
const SEARCHED_BYTES_MAX = 128 * 1024 * 1024;
/** Other requests run after each such part. */
const TURN_BYTES = 256 * 1024;

export async function lastRecords(
  { disk, timers, budget }: { readonly disk: AuditDisk; readonly timers: Timers; readonly budget?: TailBudget },
  search: Search,
): Promise<LastRecords> {
  const { streams, ends, filter, count, signal } = search;
  const readers = [...ends].map(([stream, end]) => {
    const rest = backwards(disk, streams.get(stream) ?? [], { end, filter });
    return { rest, next: rest.next().value };
  });
  const found: Uint8Array[] = [];
  let [foundBytes, searchedBytes, turnBytes] = [0, 0, 0];
  while (found.length < count && !signal.aborted) {
    const [newest] = readers.sort((a, b) => (b.next?.timeMs ?? 0) - (a.next?.timeMs ?? 0));
    if (newest?.next === undefined) break;
    if (foundBytes >= FOUND_BYTES_MAX || searchedBytes >= SEARCHED_BYTES_MAX)
      return { lines: found.reverse(), isCutShort: true };
    const { line, isSelected } = newest.next;
    newest.next = newest.rest.next().value;
    if (isSelected) {
      budget?.draw(line.length);
      found.push(copyBytes(line));
      foundBytes += line.length;
    }
    turnBytes += line.length;
    if (turnBytes < TURN_BYTES) continue;
    searchedBytes += turnBytes;
    turnBytes = 0;
    await (budget?.pause() ?? sleep(timers, 0, signal));
  }
  return { lines: found.reverse(), isCutShort: false };
}

function* backwards(
  disk: AuditDisk,
  segments: readonly SegmentName[],
  { end, filter }: { readonly end: Position; readonly filter: RecordFilter },
): Generator<Candidate, undefined> {
  for (const { name, segment } of segments.filter((each) => each.segment <= end.segment).reverse()) {
    let offset = segment === end.segment ? end.offset : (disk.stat(name)?.bytes ?? 0);
    // Retention may delete the segment meanwhile.
    while (offset > 0 && disk.stat(name) !== undefined) {
      const { start, lines } = linesBefore(disk, name, offset);
      yield* lines.toReversed().flatMap((line) => candidateOf(line, filter) ?? []);
      offset = start;
    }
  }
  return undefined;
}

function candidateOf(line: Uint8Array, filter: RecordFilter): Candidate | undefined {
  const record = summaryOf(line);
  return record && { line, timeMs: Date.parse(record.time), isSelected: selects(filter, record) };
}
