/**
 * Reads committed entries from a log in use, independently of its writer, to verify entries that were stored
 * unverified. The requested entries must already be durable. Data that the writer adds meanwhile, and a half-finished
 * write, come after them and end the reading.
 */
import type { Entry } from "@strongroom/raft";
import { decodeEntries, decodeHead, decodeInstalled, type EntriesPayload } from "./payload.ts";
import { RECORD_TYPE, type RecordFrame, readRecord, statedRecordBytes } from "./record.ts";
import { segmentName, segmentSequences } from "./segment.ts";
import type { WalDisk } from "./wal-disk.ts";

export type LogFiles = Pick<WalDisk, "list" | "read">;

const READ_BYTES = 256 * 1024;

/**
 * The entries from `from` to `to` in order, each in its final version; ends early if the log lacks some. `to` must be
 * committed. Throws disk errors.
 */
export function* readCommitted(
  disk: LogFiles,
  { from, to }: { readonly from: number; readonly to: number },
): Generator<Entry, void, void> {
  const pending = new PendingEntries(from, to);
  let before: RecordFrame | undefined;
  for (const name of segmentsFrom(disk, from)) {
    const endOfPrevious = before;
    for (const record of recordsIn(disk, name)) {
      if (before !== undefined && !follows(record, before)) break;
      before = record;
      if (record.type === RECORD_TYPE.entries) yield* pending.group(decodeEntries(record.payload));
      else if (record.type === RECORD_TYPE.installed)
        pending.installed(decodeInstalled(record.payload).installed.metadata.index);
      if (pending.isDone) return;
    }
    // If something is missing between two segments, it may have replaced the entries before it.
    if (before === endOfPrevious) return;
  }
  yield* pending.rest();
}

/** Yields the records of a segment up to the first incomplete one. It reads little of the zeros after them. */
function* recordsIn(disk: LogFiles, name: string): Generator<RecordFrame, void, void> {
  for (let offset = 0; ; ) {
    let bytes = disk.read(name, { offset, length: READ_BYTES });
    const length = statedRecordBytes(bytes);
    if (length > bytes.length) bytes = disk.read(name, { offset, length });
    let at = 0;
    for (let record = readRecord(bytes, at); record !== undefined; record = readRecord(bytes, at)) {
      yield record;
      at += record.bytes;
    }
    if (at === 0) return;
    offset += at;
  }
}

function follows(record: RecordFrame, before: RecordFrame): boolean {
  return record.position === before.position + before.bytes && record.chain === before.crc;
}

/** Holds back entries that may still be overwritten until the log records them as committed. */
class PendingEntries {
  readonly #to: number;
  #next: number;
  #entries: Entry[] = [];

  constructor(from: number, to: number) {
    this.#next = from;
    this.#to = to;
  }

  get isDone(): boolean {
    return this.#next > this.#to;
  }

  *group({ entries, hardState }: EntriesPayload): Generator<Entry, void, void> {
    // A group replaces everything from its first entry on. Entries that were already returned are committed, so no
    // group overwrites them.
    if ((entries[0] as Entry).index < this.#next) this.#entries = [];
    for (const entry of entries) {
      const place = entry.index - this.#next;
      // Below: already returned or not requested. Beyond the end: the log lacks the entries in between.
      if (place < 0 || place > this.#entries.length) continue;
      this.#entries.length = place;
      this.#entries.push(entry);
    }
    yield* this.#upTo(Math.min(hardState.commit, this.#to));
  }

  /** The log was emptied: entries above its commit index are no longer valid. */
  installed(index: number): void {
    this.#entries = [];
    if (index >= this.#next) this.#next = this.#to + 1;
  }

  rest(): Generator<Entry, void, void> {
    return this.#upTo(this.#to);
  }

  *#upTo(index: number): Generator<Entry, void, void> {
    const count = Math.min(this.#entries.length, Math.max(0, index - this.#next + 1));
    const ready = this.#entries.splice(0, count);
    this.#next += ready.length;
    yield* ready;
  }
}

/** Names of the segments that can contain entries from `from` on, oldest first. */
function segmentsFrom(disk: LogFiles, from: number): readonly string[] {
  const names: string[] = [];
  for (const sequence of segmentSequences(disk.list()).reverse()) {
    const name = segmentName(sequence);
    names.unshift(name);
    const [head] = recordsIn(disk, name);
    if (head?.type === RECORD_TYPE.head && decodeHead(head.payload).base.index < from) break;
  }
  return names;
}
