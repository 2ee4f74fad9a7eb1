/**
 * Continues reading all streams of a node from a device's position: whole lines only, stream by stream, each in order.
 * It leaves a segment when the next one exists and everything in it was read. A stream with few new records waits for
 * the next round, so that a busy node's records travel in large batches. So does one that has had many batches in this
 * round, so that a flood in it holds up no other stream.
 */

import { LINE_FEED, NO_BYTES } from "@strongroom/runtime";
import type { AuditDisk } from "../stream/disk.ts";
import { wholeLines } from "../stream/lines.ts";
import { type SegmentName, segmentFile, segmentsOf } from "../stream/names.ts";
import type { Position, Positions } from "./position.ts";

export interface Batch {
  readonly stream: string;
  /** The lines as one piece. Like them, it is valid until the next batch is read. */
  readonly bytes: Uint8Array;
  /** Including line breaks. */
  readonly lines: readonly Uint8Array[];
  /** The device's position after these lines. Its `seq` is that of the previous position. */
  readonly position: Position;
}

const CHUNK_BYTES = 256 * 1024;
/** The size of a batch whose stream probably has more. */
const LARGE_BATCH_BYTES = CHUNK_BYTES / 2;
const BATCHES_A_ROUND = 64;
const MAX_LINE_BYTES = 64 * 1024 * 1024;

export class StreamReader {
  readonly #disk: AuditDisk;
  /** The remaining streams of this round; undefined between two rounds. */
  #round: string[] | undefined;
  /** The batches that the first stream of the round has had. */
  #batches = 0;
  #segments: ReadonlyMap<string, readonly SegmentName[]> = new Map();
  /** Serves all batches: a new buffer of this size would be mapped, faulted in and unmapped each time. */
  #buffer: Buffer | undefined;

  constructor(disk: AuditDisk) {
    this.#disk = disk;
  }

  /** All segments as last listed, by stream, the oldest stream first. */
  get segments(): ReadonlyMap<string, readonly SegmentName[]> {
    return this.#segments;
  }

  /** The next lines of one stream; undefined at the end of a round. */
  async next(positions: Positions): Promise<Batch | undefined> {
    this.#round ??= await this.#list();
    for (let stream = this.#round[0]; stream !== undefined; stream = this.#round[0]) {
      const batch = this.#nextOf(stream, positions.get(stream));
      const large = batch !== undefined && batch.bytes.length >= LARGE_BATCH_BYTES;
      this.#batches = large ? (this.#batches + 1) % BATCHES_A_ROUND : 0;
      if (this.#batches === 0) this.#round.shift();
      if (batch !== undefined) return batch;
    }
    this.#round = undefined;
    return undefined;
  }

  /** Leaves the last batch to a device that has failed, and may still read it. */
  abandonBatch(): void {
    this.#buffer = undefined;
  }

  async #list(): Promise<string[]> {
    this.#segments = Map.groupBy(segmentsOf(await this.#disk.listAside()), ({ stream }) => stream);
    return [...this.#segments.keys()];
  }

  #nextOf(stream: string, from: Position | undefined): Batch | undefined {
    const segments = this.#segments.get(stream) ?? [];
    const [oldest] = segments;
    if (oldest === undefined) return undefined;
    // Skips what was deleted before it was read. Retention has recorded that.
    let position = from ?? { segment: oldest.segment, offset: 0, seq: 0 };
    if (position.segment < oldest.segment) position = { segment: oldest.segment, offset: 0, seq: position.seq };
    for (;;) {
      const bytes = this.#wholeLinesAt(segmentFile(stream, position.segment), position.offset);
      if (bytes.length > 0) {
        const offset = position.offset + bytes.length;
        return { stream, bytes, lines: wholeLines(bytes), position: { ...position, offset } };
      }
      const following = segments.find(({ segment }) => segment > position.segment);
      if (following === undefined) return undefined;
      position = { segment: following.segment, offset: 0, seq: position.seq };
    }
  }

  #wholeLinesAt(name: string, offset: number): Uint8Array {
    const stat = this.#disk.stat(name);
    if (stat === undefined || stat.bytes <= offset) return NO_BYTES;
    this.#buffer ??= Buffer.allocUnsafeSlow(CHUNK_BYTES);
    let bytes = this.#disk.read(name, offset, CHUNK_BYTES, this.#buffer);
    let end = bytes.lastIndexOf(LINE_FEED);
    // A line longer than a chunk.
    while (end < 0 && bytes.length < Math.min(stat.bytes - offset, MAX_LINE_BYTES)) {
      bytes = this.#disk.read(name, offset, bytes.length + CHUNK_BYTES);
      end = bytes.lastIndexOf(LINE_FEED);
    }
    return bytes.subarray(0, end + 1);
  }
}
