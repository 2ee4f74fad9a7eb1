/**
 * The store of a follower that has the entries of its leader, a `MemoryStore`, but has not applied them. While it lags, it
 * shows an old state and has reported no newer keys. It catches up as far as a read or its own commit needs.
 */
import type { Clock, Timers } from "@strongroom/runtime";
import type { CommandDraft, Verdict } from "../command.ts";
import { mapKey } from "../keys.ts";
import { isTracked } from "../read-set.ts";
import type { Invalidation, LeasedState, ReplicatedStore, SnapshotReader, WaitOptions } from "../store.ts";
import type { TableImage } from "../table.ts";
import type { ClusterTimings } from "../time-limit.ts";

export class LaggingStore implements ReplicatedStore {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly timings: ClusterTimings;
  hasLease = false;
  /** The number of times that a read has waited, for an entry or a read index. */
  waits = 0;
  /** The `mapKey`s of the rows that reads by lease have used. */
  readonly usedRows: Set<string> = new Set();
  readonly #leader: ReplicatedStore;
  readonly #listeners = new Set<(event: Invalidation) => void>();
  /** The entries that are not applied, each with the state after it. */
  readonly #pending: { readonly event: Invalidation; readonly state: SnapshotReader }[] = [];
  /** The local state while it lags. */
  #old: SnapshotReader | undefined;

  constructor(leader: ReplicatedStore) {
    this.#leader = leader;
    this.clock = leader.clock;
    this.timers = leader.timers;
    this.timings = leader.timings;
    leader.onInvalidation((event) => {
      if (this.#old === undefined) this.#notify(event);
      else this.#pending.push({ event, state: leader.localSnapshot() });
    });
  }

  /** Applies no further entries until something waits for them. */
  fallBehind(): void {
    this.#old ??= this.#leader.localSnapshot();
  }

  catchUp(): void {
    this.#applyUpTo(Number.POSITIVE_INFINITY);
    this.#old?.release();
    this.#old = undefined;
  }

  localSnapshot(): SnapshotReader {
    if (this.#old === undefined) return this.#leader.localSnapshot();
    this.#old.retain();
    return this.#old;
  }

  async linearizableSnapshot(options: WaitOptions): Promise<SnapshotReader> {
    this.waits++;
    this.catchUp();
    return this.#leader.linearizableSnapshot(options);
  }

  leasedState(): LeasedState | undefined {
    if (!this.hasLease) return undefined;
    const marks = new Map<string, number>();
    for (const { event } of this.#pending) {
      if (event.type === "all" || !event.keys.every(isTracked)) return undefined;
      for (const key of event.keys) marks.set(mapKey(key), event.index);
    }
    const snapshot = this.localSnapshot();
    const lastWriteOf = (id: string): number => {
      this.usedRows.add(id);
      return marks.get(id) ?? 0;
    };
    const stateAt = async (index: number): Promise<SnapshotReader> => {
      this.waits++;
      this.#applyUpTo(index);
      return this.localSnapshot();
    };
    const bound = this.#pending.at(-1)?.event.index ?? snapshot.appliedIndex;
    return { snapshot, pending: { bound, lastWriteOf }, stateAt };
  }

  image(): Promise<TableImage> {
    return this.#leader.image();
  }

  async commit(draft: CommandDraft, options: WaitOptions): Promise<Verdict> {
    const verdict = await this.#leader.commit(draft, options);
    this.catchUp();
    return verdict;
  }

  logTimeMs(): number {
    return this.#leader.logTimeMs();
  }

  whenTimeKnown(): undefined {
    return undefined;
  }

  presentMs(): number {
    return this.#leader.presentMs();
  }

  isLeaderNode(): boolean {
    return false;
  }

  raftTerm(): number {
    return this.#leader.raftTerm();
  }

  onInvalidation(listener: (event: Invalidation) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #applyUpTo(index: number): void {
    const count = this.#pending.findLastIndex(({ event }) => event.index <= index) + 1;
    for (const { event, state } of this.#pending.splice(0, count)) {
      this.#notify(event);
      this.#old?.release();
      this.#old = state;
    }
  }

  #notify(event: Invalidation): void {
    for (const listener of this.#listeners) listener(event);
  }
}
