/**
 * The end of the log that the disk has not confirmed. The node writes while it continues (Raft thesis §10.2.1), so a new
 * leader's entries can replace some that are still being written. A confirmation therefore names an entry by index and
 * term, and counts only if that entry is still here.
 */

import type { RaftLogger } from "../config.ts";
import type { Entry, EntryId, Index, Snapshot, Term } from "../entry.ts";
import { fail } from "../errors.ts";
import * as trace from "../trace.ts";

export class LogTail {
  readonly #logger: RaftLogger;
  /** The entries up to this index are in the storage or in `#snapshot`. */
  #base: Index;
  /** The entries after `#base`. */
  #entries: Entry[] = [];
  /** The number of entries at the end that the disk has not been given. */
  #unsent = 0;
  #snapshot: Snapshot | undefined;
  #snapshotUnsent = false;

  constructor(base: Index, logger: RaftLogger) {
    this.#base = base;
    this.#logger = logger;
  }

  /** The last index before the tail. */
  get base(): Index {
    return this.#base;
  }

  get lastIndex(): Index {
    return (this.#base + this.#entries.length) as Index;
  }

  /** True if the storage has the whole log. */
  get isEmpty(): boolean {
    return this.#entries.length === 0 && this.#snapshot === undefined;
  }

  /** A snapshot that replaces the storage's log, until the disk has installed it. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  /** The last index that the disk has been given. */
  get sentIndex(): Index {
    return (this.lastIndex - this.#unsent) as Index;
  }

  get hasUnsent(): boolean {
    return this.#unsent > 0 || this.#snapshotUnsent;
  }

  /** Returns undefined for an index outside of the tail. */
  term(index: Index): Term | undefined {
    return index > this.#base ? this.#entries[index - this.#base - 1]?.term : undefined;
  }

  /** Returns a copy of those entries from `first` to `last` that lie in the tail. */
  between(first: number, last: number): readonly Entry[] {
    return this.#entries.slice(Math.max(0, first - this.#base - 1), Math.max(0, last - this.#base));
  }

  /** Returns what the disk must write next. Nothing is returned twice. */
  takeUnsent(): { readonly entries: readonly Entry[]; readonly snapshot: Snapshot | undefined } {
    const entries = this.between(this.sentIndex + 1, this.lastIndex);
    const snapshot = this.#snapshotUnsent ? this.#snapshot : undefined;
    this.#unsent = 0;
    this.#snapshotUnsent = false;
    return { entries, snapshot };
  }

  /** Makes `entries`, which follow the index `previous`, the end of the log. */
  continueAfter(previous: Index, entries: readonly Entry[]): void {
    const replaced = this.lastIndex - previous;
    if (replaced < 0) fail(`the log ends at ${this.lastIndex}, and cannot continue after ${previous}`);
    if (replaced > 0) {
      trace.tailReplaced(this.#logger, previous, this.#base);
      this.#base = Math.min(this.#base, previous) as Index;
      this.#entries.length = previous - this.#base;
    }
    for (const entry of entries) this.#entries.push(entry);
    this.#unsent = Math.max(0, this.#unsent - replaced) + entries.length;
  }

  /** Makes a snapshot the whole log. */
  replaceBy(snapshot: Snapshot): void {
    this.#base = snapshot.metadata.index;
    this.#entries = [];
    this.#unsent = 0;
    this.#snapshot = snapshot;
    this.#snapshotUnsent = true;
  }

  /** The disk confirms the entries up to `last`. */
  written(last: EntryId): void {
    const term = this.term(last.index);
    if (term !== last.term) {
      trace.writeOutdated(this.#logger, last, term, this.#snapshot);
      return;
    }
    this.#entries.splice(0, last.index - this.#base);
    this.#base = last.index;
    this.#unsent = Math.min(this.#unsent, this.#entries.length);
  }

  /** The disk confirms the snapshot at `index`. A newer one may have arrived meanwhile. */
  installed(index: Index): void {
    if (this.#snapshot?.metadata.index !== index) return;
    this.#snapshot = undefined;
    this.#snapshotUnsent = false;
  }
}
