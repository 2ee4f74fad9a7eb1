/** One log made of two parts, the storage and the tail that is not durable yet, with the rules of Raft thesis §3.5 and §3.6. */

import type { RaftLogger } from "../config.ts";
import {
  type Entry,
  type EntryId,
  type Index,
  limitBytes,
  type Snapshot,
  type SnapshotMetadata,
  type Term,
} from "../entry.ts";
import { fail, LogLostError } from "../errors.ts";
import * as trace from "../trace.ts";
import type { LogStorage } from "./log-storage.ts";
import { LogTail } from "./log-tail.ts";

export class RaftLog {
  readonly tail: LogTail;
  readonly #storage: LogStorage;
  readonly #logger: RaftLogger;
  #committed: Index;

  constructor(storage: LogStorage, logger: RaftLogger) {
    this.#storage = storage;
    this.#logger = logger;
    this.tail = new LogTail(storage.lastIndex(), logger);
    // Only committed entries are ever compacted.
    this.#committed = (storage.firstIndex() - 1) as Index;
  }

  get committed(): Index {
    return this.#committed;
  }

  firstIndex(): Index {
    const pending = this.tail.snapshot;
    return pending === undefined ? this.#storage.firstIndex() : ((pending.metadata.index + 1) as Index);
  }

  lastIndex(): Index {
    return this.tail.isEmpty ? this.#storage.lastIndex() : this.tail.lastIndex;
  }

  lastId(): EntryId {
    const index = this.lastIndex();
    return { index, term: this.term(index) ?? fail(`the term of the last index ${index} is unknown`) };
  }

  /** Returns the term at `index`, which is known from the entry before the first one to the last one. */
  term(index: Index): Term | undefined {
    const inTail = this.tail.term(index);
    if (inTail !== undefined || index < this.firstIndex() - 1 || index > this.lastIndex()) return inTail;
    const pending: SnapshotMetadata | undefined = this.tail.snapshot?.metadata;
    return pending?.index === index ? pending.term : this.#storage.term(index);
  }

  /** Tells whether the log holds this entry, and therefore everything before it in its leader's log. */
  matches({ index, term }: EntryId): boolean {
    return this.term(index) === term;
  }

  /**
   * Returns the entries from `first` to `last` that fit in `maxBytes`, and the first one in any case. The range may be
   * empty, and must lie within the log.
   */
  read(first: Index, last: Index, maxBytes: number): readonly Entry[] {
    if (first > last) return [];
    if (first < this.firstIndex() || last > this.lastIndex()) {
      fail(`entries ${first} to ${last} are not within ${this.firstIndex()} to ${this.lastIndex()}`);
    }
    const lastStored = Math.min(last, this.tail.base);
    if (first > lastStored) return limitBytes(this.tail.between(first, last), maxBytes);
    const stored = this.#storage.entries(first, (lastStored + 1) as Index, maxBytes);
    if (stored[0]?.index !== first) fail(`the storage gave entry ${stored[0]?.index} for ${first}`);
    const continues = last > lastStored && stored.at(-1)?.index === lastStored;
    return continues ? limitBytes([...stored, ...this.tail.between(first, last)], maxBytes) : stored;
  }

  /** Makes `entries` the end of the log. They must not replace a committed entry. */
  append(entries: readonly Entry[]): void {
    const index = entries[0]?.index;
    if (index === undefined) return;
    if (index <= this.#committed) {
      fail(
        `entry ${index} conflicts with a committed entry (committed ${this.#committed}): two leaders in one term, or a log that lost entries`,
      );
    }
    this.tail.continueAfter((index - 1) as Index, entries);
  }

  /**
   * Adds those of a leader's entries that are missing, and removes the entries that contradict them. An append may be a
   * late copy, so entries after it stay unless they are contradicted.
   */
  merge(entries: readonly Entry[]): void {
    const known = entries.findIndex((entry) => !this.matches(entry));
    const first = entries[known];
    if (first === undefined) return;
    if (first.index <= this.lastIndex()) trace.conflictFound(this.#logger, first, this.term(first.index));
    this.append(known === 0 ? entries : entries.slice(known));
  }

  /**
   * Returns the last entry that this log can share with one that holds `theirs`. Terms never fall along a log, so the
   * other log has no later term up to that index, and a binary search applies. The term is 0 where it is unknown.
   */
  lastPossiblyShared(theirs: EntryId): EntryId {
    let low = this.firstIndex() - 2;
    let high: number = theirs.index;
    if (high <= low || high > this.lastIndex()) low = high;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2) as Index;
      if ((this.term(middle) ?? 0) <= theirs.term) low = middle;
      else high = middle - 1;
    }
    const index = Math.max(low, 0) as Index;
    return { index, term: this.term(index) ?? (0 as Term) };
  }

  /** Raises the commit index. A lower value is old news. */
  commitTo(index: Index): void {
    if (index <= this.#committed) return;
    if (index > this.lastIndex()) {
      throw new LogLostError(
        `commit index ${index} is beyond the last index ${this.lastIndex()}: the log was corrupted, truncated or lost`,
      );
    }
    this.#committed = index;
  }

  /** Replaces the log by a snapshot, which holds committed state. */
  replaceBy(snapshot: Snapshot): void {
    this.tail.replaceBy(snapshot);
    this.#committed = snapshot.metadata.index;
  }

  /** Returns the newest snapshot. Throws `SnapshotTemporarilyUnavailableError`. */
  snapshot(): Snapshot {
    return this.tail.snapshot ?? this.#storage.snapshot();
  }
}
