/**
 * Keeps entries that the log's tail has dropped and that the archive may still need. It is only memory, and has a limit of
 * its own, so neither the tail nor the WAL waits for the archive.
 */
import { type Entry, toIndex } from "@strongroom/raft";
import { entryCost, type LogTail } from "./log-tail.ts";

export class ArchiveBuffer {
  readonly #tail: LogTail;
  readonly #maxBytes: number;
  /** Without gaps, and directly before the tail's first entry. */
  #entries: Entry[] = [];
  #bytes = 0;
  #wantedAfter = Number.POSITIVE_INFINITY;

  constructor(tail: LogTail) {
    this.#tail = tail;
    this.#maxBytes = tail.limits.maxBytes;
  }

  /** `read` can return the entries above this index. */
  get keptAfter(): number {
    return (this.#entries[0]?.index ?? this.#tail.firstIndex()) - 1;
  }

  /** Keeps the entries above `index` as far as the limit allows. Infinity keeps none. */
  keepAfter(index: number): void {
    this.#wantedAfter = index;
    this.#trim();
  }

  /** Takes the entries that the tail has just dropped. */
  add(dropped: readonly Entry[]): void {
    if (dropped.length === 0) return;
    for (const entry of dropped) {
      this.#entries.push(entry);
      this.#bytes += entryCost(entry);
    }
    this.#trim();
  }

  /** A snapshot replaced the log. */
  clear(): void {
    this.#entries = [];
    this.#bytes = 0;
  }

  /** The first entries above `index` and up to `upTo` that fit into `maxBytes`, but at least one unless that is 0. */
  read({ index, upTo }: { readonly index: number; readonly upTo: number }, maxBytes: number): readonly Entry[] {
    const { keptAfter } = this;
    if (index < keptAfter || index >= upTo || maxBytes === 0) return [];
    const entries: Entry[] = [];
    let room = maxBytes;
    for (const entry of this.#from(index + 1, upTo, maxBytes)) {
      room -= entry.data.length;
      if (room < 0 && entries.length > 0) break;
      entries.push(entry);
    }
    return entries;
  }

  *#from(first: number, upTo: number, maxBytes: number): Generator<Entry> {
    for (let at = first - this.keptAfter - 1; at < this.#entries.length; at++) yield this.#entries[at] as Entry;
    const next = Math.max(first, this.#tail.firstIndex());
    if (next <= upTo) yield* this.#tail.entries(toIndex(next), toIndex(upTo + 1), maxBytes);
  }

  #trim(): void {
    let gone = 0;
    for (const entry of this.#entries) {
      if (entry.index > this.#wantedAfter && this.#bytes <= this.#maxBytes) break;
      this.#bytes -= entryCost(entry);
      gone++;
    }
    this.#entries.splice(0, gone);
  }
}
