/**
 * Rebuilds the log from its records, one after the other. Each method checks an invariant of a valid log, so that a
 * record with a correct checksum in a wrong place is also detected. Throws `WalDamage`.
 */
import { EMPTY_HARD_STATE, type Entry, type HardState, type Index, toIndex, toTerm } from "@strongroom/raft";
import { present } from "@strongroom/runtime";
import type { EntriesPayload, HeadPayload, InstalledPayload } from "./payload.ts";
import type { InstalledSnapshot, WalBase, WalContents, WalIdentity } from "./types.ts";

/** The reason why the log is invalid. Becomes the `reason` of a recovery; never leaves it as an error. */
export class WalDamage extends Error {}

export const EMPTY_BASE: WalBase = { index: toIndex(0), term: toTerm(0) };

export class RecoveredLog {
  #identity: WalIdentity | undefined;
  #hardState: HardState = EMPTY_HARD_STATE;
  #installed: InstalledSnapshot | undefined;
  #base = EMPTY_BASE;
  #entries: Entry[] = [];

  contents(): Omit<WalContents, "status" | "tornBytes" | "resume"> {
    return {
      identity: present(this.#identity, "a head was read"),
      hardState: this.#hardState,
      entries: this.#entries,
      firstIndex: (this.#base.index + 1) as Index,
      base: this.#base,
      ...(this.#installed === undefined ? {} : { installed: this.#installed }),
    };
  }

  get lastIndex(): number {
    return this.#entries.at(-1)?.index ?? this.#base.index;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#base.term;
  }

  /** The first head is the beginning of the log; a later one must agree with the records before it. */
  head(head: HeadPayload): void {
    if (this.#identity === undefined) {
      this.#hardState = head.hardState;
      this.#installed = head.installed;
      this.#base = head.base;
    } else {
      check(head.identity.nodeId === this.#identity.nodeId, "a segment belongs to another node");
      check(sameHardState(head.hardState, this.#hardState), "a segment's head disagrees with the log's hard state");
      check(head.base.index === this.lastIndex, "a segment does not begin where the previous one ends");
      check(head.base.term === this.lastTerm, "a segment begins after an entry of another term");
      check(head.installed?.generation === this.#installed?.generation, "a segment's head names another snapshot");
    }
    this.#identity = head.identity;
    check(this.#hardState.commit <= this.lastIndex, "the commit index is beyond the last entry");
  }

  group(payload: EntriesPayload): void {
    const { entries, previousTerm } = payload;
    const first = entries[0] as Entry;
    check(first.index > this.#hardState.commit, "a committed entry is overwritten");
    check(first.index <= this.lastIndex + 1, "there is a gap between entries");
    if (first.index <= this.#base.index) {
      // Entries at or above `first` in the missing older segments were replaced when this group was written.
      this.#base = { index: toIndex(first.index - 1), term: toTerm(previousTerm) };
      this.#entries = [];
    }
    this.#entries.length = first.index - 1 - this.#base.index;
    check(this.lastTerm === previousTerm, "entries follow an entry of another term");
    for (const entry of entries) {
      check(entry.term >= this.lastTerm, "an entry's term is lower than the previous entry's");
      this.#entries.push(entry);
    }
    this.state(payload.hardState);
    check(this.lastTerm <= this.#hardState.term, "an entry's term is higher than the node's");
  }

  state(hardState: HardState): void {
    check(hardState.term >= this.#hardState.term, "the term falls");
    check(hardState.commit >= this.#hardState.commit, "the commit index falls");
    check(hardState.commit <= this.lastIndex, "the commit index is beyond the last entry");
    this.#hardState = hardState;
  }

  install(payload: InstalledPayload): void {
    const { index, term } = payload.installed.metadata;
    check(index >= this.#hardState.commit, "a snapshot is below the commit index");
    this.#base = { index, term };
    this.#entries = [];
    this.#installed = payload.installed;
    this.state(payload.hardState);
  }
}

function check(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new WalDamage(reason);
}

function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}
