/**
 * Lets a read use a state that lacks the newest entries of the log, if none of them writes a row that it uses (ADR 57).
 * Each row is checked before it is used, so nothing that the read does rests on an outdated one.
 */
import { FIRST_REPLICATED_KIND, KEY_KIND } from "./keys.ts";

/** The entries that a node's log had at one moment of a request. By the node's read lease, they include all committed ones. */
export interface PendingWrites {
  /** No commit had passed this index. */
  readonly bound: number;
  /** No entry above the result writes the row with this `mapKey`. */
  lastWriteOf(id: string): number;
}

const TRACKED_KINDS: ReadonlySet<number | undefined> = new Set([
  KEY_KIND.claim,
  KEY_KIND.barrier,
  KEY_KIND.token,
  KEY_KIND.accessor,
  KEY_KIND.idempotencyKey,
  KEY_KIND.index,
  KEY_KIND.checkpoint,
  KEY_KIND.feed,
  KEY_KIND.feedState,
]);

/**
 * True if a write of this key concerns only the reads that use its row. Any other write concerns all reads: epochs stand
 * for cached settings, and the keyring and the cluster's rows take effect outside of transactions.
 */
export function isTracked(key: Uint8Array): boolean {
  return TRACKED_KINDS.has(key[0]);
}

/** Ends a run that has met a pending write. `runTransaction` catches it. */
export class OutdatedReadError extends Error {}

export class ReadSet {
  /** The index that the state must reach before the read runs again; 0 while all rows were current. */
  neededIndex = 0;
  readonly #pending: PendingWrites;
  readonly #appliedIndex: number;

  /** `appliedIndex` is that of the state which the read uses. */
  constructor(pending: PendingWrites, appliedIndex: number) {
    this.#pending = pending;
    this.#appliedIndex = appliedIndex;
  }

  /** Notes the use of the row with this `mapKey`, or of its absence. Throws `OutdatedReadError`. */
  row(id: string): void {
    const kind = id.charCodeAt(0);
    // No command names these keys: the state machine derives them.
    if (kind < FIRST_REPLICATED_KIND || kind === KEY_KIND.feed) this.all();
    else this.#require(this.#pending.lastWriteOf(id));
  }

  /** Notes that the read may depend on any row, as one of a range does. Throws `OutdatedReadError`. */
  all(): void {
    this.#require(this.#pending.bound);
  }

  /** Writes above the bound are concurrent with the request, so a row that is written without pause cannot starve it. */
  #require(writtenIndex: number): void {
    const index = Math.min(writtenIndex, this.#pending.bound);
    if (index <= this.#appliedIndex) return;
    this.neededIndex = Math.max(this.neededIndex, index);
    throw new OutdatedReadError("a write to a row of this read is not applied yet");
  }
}
