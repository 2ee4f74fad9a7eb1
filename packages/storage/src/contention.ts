/**
 * Decides when a writing transaction may try again, so that none loses for ever. Within a worker, the losers of a row
 * take turns (`conflict-queue.ts`) and share commits (`shared-commit.ts`).
 * A transaction that keeps losing claims the row from all workers (`claims.ts`).
 */
import { equalBytes } from "@strongroom/runtime";
import { Claims, LONGEST_CLAIM, withRelease } from "./claims.ts";
import type { CommandDraft, Guard, Verdict } from "./command.ts";
import { ConflictQueue, type Place } from "./conflict-queue.ts";
import { LeadershipLostError, NotCommittedError } from "./errors.ts";
import { EPOCH_KEY, KEY_KIND, mapKey } from "./keys.ts";
import { commitShared, mayJoin, type Passenger } from "./shared-commit.ts";
import type { ReplicatedStore, WaitOptions } from "./store.ts";
import { limitMs } from "./time-limit.ts";

const LOSSES_BEFORE_CLAIM = 3;
/** A transaction claims the rows of this many of its last losses. */
const CLAIMED_ROWS = 16;

/** The state of one transaction, over all its attempts. */
export class Contention {
  readonly #store: ReplicatedStore;
  readonly #worker: Worker;
  readonly #self: Passenger;
  readonly #takesPassengers: boolean;
  readonly #wait: WaitOptions;
  /** Only one place is held at a time, so no transaction waits for a row while it blocks another. */
  #place: Place<Passenger> | undefined;
  /** The key of each lost guard. */
  readonly #losses: Uint8Array[] = [];
  #claims: Map<string, Uint8Array> | undefined;
  /** From this time on, the transaction ignores the claims of others. */
  #yieldsUntilMs: number | undefined;

  constructor(store: ReplicatedStore, self: Passenger, wait: WaitOptions) {
    this.#store = store;
    this.#worker = workerOf(store);
    this.#self = self;
    this.#takesPassengers = self.mayFollow;
    this.#wait = wait;
  }

  get hasLost(): boolean {
    return this.#losses.length > 0;
  }

  /** The highest index at which a transaction before this one in its queue is known to have written. */
  get writtenIndex(): number {
    return this.#place?.writtenIndex ?? 0;
  }

  /** Undefined if `draft` may be proposed now. Otherwise resolves when the transaction should run again. */
  turnFor(draft: CommandDraft): Promise<void> | undefined {
    if (this.#place === undefined && this.#claims === undefined && !this.#worker.queue.isEmpty) {
      const queued = this.#queuedRow(draft);
      if (queued !== undefined) return this.#enter(queued);
      this.#reopenLine(draft);
    }
    return this.#yieldMs(draft) > 0 ? this.#yield(draft) : undefined;
  }

  /** Works like `ReplicatedStore.commit`, and takes the transactions along that wait behind this one. */
  commit(draft: CommandDraft): Promise<Verdict> {
    if (this.#claims !== undefined) return this.#commitClaimed(draft, [...this.#claims.values()]);
    return this.#place === undefined ? this.#store.commit(draft, this.#wait) : this.#commitWithLine(draft);
  }

  /**
   * Resolves when the transaction may try again after `draft` lost at `guard`. Throws `LeadershipLostError`, and
   * `NotCommittedError` at the deadline.
   */
  async lost(guard: Guard, draft: CommandDraft, attemptMs: number): Promise<void> {
    if (guard.kind === "raft-term") {
      throw new LeadershipLostError(`the work of term ${guard.term} ends: another term has begun`);
    }
    if (this.#store.clock.monotonicMs() >= this.#wait.deadlineMs) {
      throw new NotCommittedError("other requests changed the same rows until the deadline; try again");
    }
    const key = guard.kind === "epoch" ? EPOCH_KEY : guard.key;
    this.#losses.push(key);
    // Transactions that only guard an epoch do not stop each other, and a second attempt may guard less.
    const raises = draft.mutations.some((mutation) => equalBytes(mutation.key, key));
    const takesTurns = key[0] !== KEY_KIND.epoch || (raises && this.#losses.length > 1);
    // A claimant does not queue: the transaction before it may be waiting for its claim.
    if (takesTurns && this.#claims === undefined && this.#place?.id !== mapKey(key)) await this.#enter(key);
    if (this.#losses.length >= LOSSES_BEFORE_CLAIM && this.#self.outcome === undefined) await this.#claim(attemptMs);
  }

  /** Passes the turn on and releases the claims. `writtenIndex` is given if the transaction committed. Idempotent. */
  end(writtenIndex?: number): void {
    this.#place?.leave(writtenIndex);
    if (this.#claims === undefined) return;
    // The response does not wait for this command.
    void this.#worker.claims.release([...this.#claims.values()]);
    this.#claims = undefined;
  }

  /**
   * A row that `draft` writes while other transactions take turns at it. Committing at once would pass them, and
   * under constant load the one whose turn it is would lose. Except at an epoch, a transaction waits only if
   * it can be a passenger, so that a slow line does not hold off a revocation.
   */
  #queuedRow({ mutations }: CommandDraft): Uint8Array | undefined {
    const { queue } = this.#worker;
    const nowMs = this.#store.clock.monotonicMs();
    return mutations.find(({ key }) => {
      const holder = queue.holderAt(key);
      return holder !== undefined && (key[0] === KEY_KIND.epoch || mayJoin(this.#self, holder, nowMs));
    })?.key;
  }

  /** Only a transaction that can take passengers makes others wait without a conflict. An epoch closes a shared commit. */
  #reopenLine({ mutations }: CommandDraft): void {
    const keys = this.#self.mayFollow ? mutations.map(({ key }) => key).filter((key) => key[0] !== KEY_KIND.epoch) : [];
    this.#place = this.#worker.queue.reopen(keys, this.#self);
  }

  #commitWithLine(draft: CommandDraft): Promise<Verdict> {
    const waiting = this.#place?.waiting;
    if (!this.#takesPassengers || !waiting?.size) return this.#store.commit(draft, this.#wait);
    const isClaimed = (other: CommandDraft): boolean => this.#worker.claims.claimedForMs(other, this.#self.age) > 0;
    return commitShared(draft, { store: this.#store, wait: this.#wait, waiting, isClaimed });
  }

  /** Releases the claims in the same command if it has room, so that the other workers wait for one commit less. */
  async #commitClaimed(draft: CommandDraft, claims: readonly Uint8Array[]): Promise<Verdict> {
    const releasing = withRelease(draft, claims);
    const verdict = await this.#commitWithLine(releasing ?? draft);
    if (releasing !== undefined && verdict.outcome === "applied") this.#claims = undefined;
    return verdict;
  }

  async #enter(key: Uint8Array): Promise<void> {
    this.#place?.leave();
    this.#place = await this.#worker.queue.enter(key, this.#wait, this.#self);
  }

  async #claim(attemptMs: number): Promise<void> {
    const keys = this.#losses.slice(-CLAIMED_ROWS);
    for (const row of await this.#worker.claims.claim(keys, { age: this.#self.age, attemptMs }, this.#wait)) {
      this.#claims ??= new Map();
      this.#claims.set(mapKey(row), row);
    }
  }

  /** How long `draft` must wait for claims. The wait is bounded, so that no client can hold off a revocation. */
  #yieldMs(draft: CommandDraft): number {
    const claimedMs = this.#worker.claims.claimedForMs(draft, this.#self.age);
    if (claimedMs === 0) return 0;
    const nowMs = this.#store.clock.monotonicMs();
    const longestMs = limitMs(LONGEST_CLAIM, this.#store.timings);
    this.#yieldsUntilMs ??= nowMs + Math.min(longestMs, (this.#wait.deadlineMs - nowMs) / 2);
    return Math.min(claimedMs, this.#yieldsUntilMs - nowMs);
  }

  async #yield(draft: CommandDraft): Promise<void> {
    const { signal } = this.#wait;
    for (let waitMs = this.#yieldMs(draft); waitMs > 0; waitMs = this.#yieldMs(draft)) {
      signal?.throwIfAborted();
      await this.#worker.claims.changed(waitMs, signal);
    }
  }
}

/** What the transactions of one worker share. */
interface Worker {
  readonly queue: ConflictQueue<Passenger>;
  readonly claims: Claims;
}

/** Each worker has its own store. */
const workers = new WeakMap<ReplicatedStore, Worker>();

function workerOf(store: ReplicatedStore): Worker {
  return workers.getOrInsertComputed(store, () => ({ queue: new ConflictQueue(store), claims: new Claims(store) }));
}
