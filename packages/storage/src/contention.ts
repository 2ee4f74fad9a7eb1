/**
 * Decides when a writing transaction may try again, so that none loses for ever. Within a worker, the losers of a row
 * take turns (`conflict-queue.ts`). A transaction that keeps losing claims the row from all workers (`claims.ts`).
 */
import { equalBytes } from "@strongroom/runtime";
import { Claims, LONGEST_CLAIM } from "./claims.ts";
import type { CommandDraft, Guard } from "./command.ts";
import { ConflictQueue, type Place } from "./conflict-queue.ts";
import { LeadershipLostError, NotCommittedError } from "./errors.ts";
import { EPOCH_KEY, KEY_KIND, mapKey } from "./keys.ts";
import type { ReplicatedStore, WaitOptions } from "./store.ts";
import { limitMs } from "./time-limit.ts";

const LOSSES_BEFORE_CLAIM = 3;
/** A transaction claims the rows of this many of its last losses. */
const CLAIMED_ROWS = 16;

/** The state of one transaction, over all its attempts. */
export class Contention {
  readonly #store: ReplicatedStore;
  readonly #worker: Worker;
  readonly #age: number;
  readonly #wait: WaitOptions;
  /** Only one place is held at a time, so no transaction waits for a row while it blocks another. */
  #place: Place | undefined;
  /** The key of each lost guard. */
  readonly #losses: Uint8Array[] = [];
  #claims: Map<string, Uint8Array> | undefined;
  /** From this time on, the transaction ignores the claims of others. */
  #yieldsUntilMs: number | undefined;

  /** `age` is the applied index of the transaction's first snapshot. */
  constructor(store: ReplicatedStore, age: number, wait: WaitOptions) {
    this.#store = store;
    this.#worker = workerOf(store);
    this.#age = age;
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
    const queued = this.#place === undefined && this.#claims === undefined ? this.#queuedEpoch(draft) : undefined;
    if (queued !== undefined) return this.#enter(queued);
    return this.#yieldMs(draft) > 0 ? this.#yield(draft) : undefined;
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
    // Transactions that only guard an epoch do not stop each other.
    const takesTurns = key[0] !== KEY_KIND.epoch || draft.mutations.some((mutation) => equalBytes(mutation.key, key));
    // A claimant does not queue: the transaction before it may be waiting for its claim.
    if (takesTurns && this.#claims === undefined && this.#place?.id !== mapKey(key)) await this.#enter(key);
    if (this.#losses.length >= LOSSES_BEFORE_CLAIM) await this.#claim(attemptMs);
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
   * An epoch that `draft` raises while other transactions take turns at it. Committing at once would pass them, and
   * under constant load the one whose turn it is would lose.
   */
  #queuedEpoch({ mutations }: CommandDraft): Uint8Array | undefined {
    const { queue } = this.#worker;
    if (queue.size === 0) return undefined;
    return mutations.find(({ key }) => key[0] === KEY_KIND.epoch && queue.isQueued(key))?.key;
  }

  async #enter(key: Uint8Array): Promise<void> {
    this.#place?.leave();
    this.#place = await this.#worker.queue.enter(key, this.#wait);
  }

  async #claim(attemptMs: number): Promise<void> {
    const keys = this.#losses.slice(-CLAIMED_ROWS);
    for (const row of await this.#worker.claims.claim(keys, { age: this.#age, attemptMs }, this.#wait)) {
      this.#claims ??= new Map();
      this.#claims.set(mapKey(row), row);
    }
  }

  /** How long `draft` must wait for claims. The wait is bounded, so that no client can hold off a revocation. */
  #yieldMs(draft: CommandDraft): number {
    const claimedMs = this.#worker.claims.claimedForMs(draft, this.#age);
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
  readonly queue: ConflictQueue;
  readonly claims: Claims;
}

/** Each worker has its own store. */
const workers = new WeakMap<ReplicatedStore, Worker>();

function workerOf(store: ReplicatedStore): Worker {
  let worker = workers.get(store);
  if (worker === undefined) {
    worker = { queue: new ConflictQueue(store), claims: new Claims(store) };
    workers.set(store, worker);
  }
  return worker;
}
