/** The store of a follower whose messages to and from the leader, a `MemoryStore`, take a fixed time. */
import type { Clock, Timers } from "@strongroom/runtime";
import type { CommandDraft, Verdict } from "../command.ts";
import type { Invalidation, ReplicatedStore, SnapshotReader, WaitOptions } from "../store.ts";
import type { TableImage } from "../table.ts";
import type { ClusterTimings } from "../time-limit.ts";

export class DistantStore implements ReplicatedStore {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly timings: ClusterTimings;
  /** The commands that lost a conflict. */
  readonly lost: CommandDraft[] = [];
  /** The commands that took effect. */
  readonly applied: CommandDraft[] = [];
  readonly #leader: ReplicatedStore;
  readonly #delayMs: number;
  readonly #listeners = new Set<(event: Invalidation) => void>();
  #local: SnapshotReader;

  /** `delayMs` is the time of one direction. */
  constructor(leader: ReplicatedStore, delayMs: number) {
    this.clock = leader.clock;
    this.timers = leader.timers;
    this.timings = leader.timings;
    this.#leader = leader;
    this.#delayMs = delayMs;
    this.#local = leader.localSnapshot();
    leader.onInvalidation((event) => {
      const state = leader.localSnapshot();
      this.timers.after(delayMs, () => {
        for (const listener of this.#listeners) listener(event);
        this.#local.release();
        this.#local = state;
      });
    });
  }

  localSnapshot(): SnapshotReader {
    this.#local.retain();
    return this.#local;
  }

  async linearizableSnapshot(): Promise<SnapshotReader> {
    await this.#travel();
    await this.#travel();
    return this.localSnapshot();
  }

  async commit(draft: CommandDraft, options: WaitOptions): Promise<Verdict> {
    await this.#travel();
    const verdict = await this.#leader.commit(draft, options);
    await this.#travel();
    (verdict.outcome === "applied" ? this.applied : this.lost).push(draft);
    return verdict;
  }

  image(): Promise<TableImage> {
    return this.#leader.image();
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

  #travel(): Promise<void> {
    return new Promise((resolve) => this.timers.after(this.#delayMs, resolve));
  }
}
