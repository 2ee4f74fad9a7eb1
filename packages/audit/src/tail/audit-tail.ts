/**
 * Reads the audit streams of a node for one client, at the client's pace. The files are the buffer, so a slow client
 * costs no memory and delays no request.
 */
import { type Clock, sleep, type Timers } from "@strongroom/runtime";
import type { Position, Positions } from "../consumer/position.ts";
import { Rewriter } from "../consumer/rewrite.ts";
import { type Batch, StreamReader } from "../consumer/stream-reader.ts";
import type { AuditSalt } from "../salt.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { numberOf, type SegmentName, segmentsOf } from "../stream/names.ts";
import { lastRecords, type TailBudget } from "./last-records.ts";
import { type RecordFilter, selects, summaryOf } from "./record-filter.ts";
import { endOf, seek } from "./seek.ts";
import { formatTailCursor, type TailCursor } from "./tail-cursor.ts";

export interface AuditTailOptions {
  /** A position to continue after, or the number of earlier records to start with. */
  readonly from: TailCursor | number;
  /** Waits for new records until `signal` is aborted. */
  readonly follow: boolean;
  readonly filter: RecordFilter;
  readonly signal: AbortSignal;
}

export interface AuditTailParts {
  readonly disk: AuditDisk;
  readonly salt: AuditSalt;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly budget?: TailBudget;
}

export type AuditTailEvent =
  | { readonly type: "record"; readonly json: Uint8Array }
  | { readonly type: "bookmark"; readonly cursor: string }
  | { readonly type: "resync"; readonly reason: string };

type Streams = ReadonlyMap<string, readonly SegmentName[]>;

const POLL_MS = 100;
const BOOKMARK_MS = 5_000;
const AS_FOR_A_DEVICE = { elideListResponses: false, hmacAccessor: true, maxLineBytes: Number.POSITIVE_INFINITY };

export class AuditTail {
  readonly #options: AuditTailOptions;
  readonly #parts: AuditTailParts;
  readonly #rewriter: Rewriter;
  readonly #positions = new Map<string, Position>();
  /** Streams whose last record the client has passed. */
  readonly #ended = new Set<string>();

  constructor(options: AuditTailOptions, parts: AuditTailParts) {
    this.#options = options;
    this.#parts = parts;
    this.#rewriter = new Rewriter(AS_FOR_A_DEVICE, parts.salt);
  }

  /** The records of each stream in order, with a resync in place of missing ones. Call it once. */
  async *events(): AsyncGenerator<AuditTailEvent, void> {
    const { disk } = this.#parts;
    const { from, follow, filter, signal } = this.#options;
    const streams = Map.groupBy(segmentsOf(await disk.listAside()), ({ stream }) => stream);
    for (const [stream, segments] of streams) {
      const end = endOf(disk, segments);
      this.#positions.set(stream, end);
      if (end.ended) this.#ended.add(stream);
    }
    const ends = new Map(this.#positions);
    if (typeof from !== "number") yield* this.#rewind(streams, from);
    else if (from > 0) {
      const { lines, isCutShort } = await lastRecords(this.#parts, { streams, ends, filter, count: from, signal });
      if (isCutShort) yield { type: "resync", reason: 'the search for earlier records reached its limit; use "after"' };
      yield* lines.map((line) => this.#record(line));
    }
    yield this.#bookmark();
    if (follow || typeof from !== "number") yield* this.#readOn(ends);
  }

  /** Moves the positions from the ends of the streams back to the cursor. */
  *#rewind(streams: Streams, cursor: TailCursor): Generator<AuditTailEvent, void> {
    const oldest = cursor.size === 0 ? 0 : Math.min(...[...cursor.keys()].map(numberOf));
    for (const [stream, seq] of cursor) {
      if (seq <= (this.#positions.get(stream)?.seq ?? -1)) continue;
      yield { type: "resync", reason: `this node does not have record ${seq} of the stream ${stream}` };
    }
    for (const [stream, end] of this.#positions) {
      const seq = cursor.get(stream) ?? 0;
      if (numberOf(stream) < oldest || seq >= end.seq) continue;
      this.#positions.set(stream, seek(this.#parts.disk, streams.get(stream) ?? [], seq));
      this.#ended.delete(stream);
    }
  }

  /** Without `follow` it stops at `ends`, however busy the node is. */
  async *#readOn(ends: Positions): AsyncGenerator<AuditTailEvent, void> {
    const { disk, clock, timers, budget } = this.#parts;
    const { follow, signal } = this.#options;
    const reader = new StreamReader(disk);
    let bookmarkMs = clock.monotonicMs();
    const isComplete = (): boolean =>
      !follow && [...ends].every(([stream, { seq }]) => (this.#positions.get(stream)?.seq ?? seq) >= seq);
    while (!signal.aborted && !isComplete()) {
      const batch = await reader.next(this.#positions);
      yield* batch === undefined ? this.#forgetDeleted(reader.segments) : this.#take(batch);
      if (clock.monotonicMs() - bookmarkMs >= BOOKMARK_MS) {
        bookmarkMs = clock.monotonicMs();
        yield this.#bookmark();
      }
      await (batch === undefined ? sleep(timers, POLL_MS, signal) : (budget?.pause() ?? sleep(timers, 0, signal)));
    }
    yield this.#bookmark();
  }

  *#take({ stream, lines, position }: Batch): Generator<AuditTailEvent, void> {
    let { seq } = position;
    for (const line of lines) {
      const record = summaryOf(line);
      if (record === undefined || record.seq <= seq) continue;
      if (record.seq > seq + 1) {
        yield {
          type: "resync",
          reason: `records ${seq + 1} to ${record.seq - 1} of the stream ${stream} were deleted`,
        };
      }
      seq = record.seq;
      if (record.event === "end") this.#ended.add(stream);
      if (selects(this.#options.filter, record)) yield this.#record(line);
    }
    this.#positions.set(stream, { ...position, seq });
  }

  *#forgetDeleted(streams: Streams): Generator<AuditTailEvent, void> {
    for (const [stream, { seq }] of this.#positions) {
      if (streams.has(stream)) continue;
      this.#positions.delete(stream);
      if (this.#ended.delete(stream)) continue;
      yield { type: "resync", reason: `the records after ${seq} of the stream ${stream} were deleted` };
    }
  }

  #record(line: Uint8Array): AuditTailEvent {
    return { type: "record", json: this.#rewriter.rewrite(line).subarray(0, -1) };
  }

  /** Leaves out the oldest streams as far as they have ended. */
  #bookmark(): AuditTailEvent {
    const all = [...this.#positions].map(([stream, { seq }]) => [stream, seq] as const);
    const oldest = Math.min(...all.filter(([stream]) => !this.#ended.has(stream)).map(([stream]) => numberOf(stream)));
    const named = Number.isFinite(oldest) ? all.filter(([stream]) => numberOf(stream) >= oldest) : all;
    return { type: "bookmark", cursor: formatTailCursor(new Map(named)) };
  }
}
