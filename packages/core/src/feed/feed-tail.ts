/**
 * Follows the change feed for all subscribers of a worker. Each new row is decrypted once, and the newest changes stay
 * in memory. A subscriber has a position and no queue: if it falls behind, it reads the table at its own pace.
 */
import type { Barrier } from "@strongroom/barrier";
import { type Cancel, sleep } from "@strongroom/runtime";
import { type Invalidation, KEY_KIND, type ReplicatedStore } from "@strongroom/storage";
import { type FeedChange, type FeedPage, PAGE_CHANGES, readPage } from "./feed-rows.ts";
import { endOfEntry, type Position } from "./position.ts";

export interface Subscriber {
  /** Runs for every change, so it must be cheap. */
  readonly selects: (change: FeedChange) => boolean;
}

interface Waiter {
  readonly after: Position;
  readonly untilMs: number;
  readonly resolve: (page: FeedPage) => void;
}

const RECENT_CHANGES = 2048;
/** A wait for a page ends at most this long after its time. */
const TICK_MS = 1_000;
/** A snapshot shows a change slightly later than its invalidation arrives. */
const SNAPSHOT_WAIT_MS = 1;

export class FeedTail {
  readonly #store: ReplicatedStore;
  readonly #barrier: Barrier;
  readonly #waiters = new Map<Subscriber, Waiter>();
  readonly #cancels: readonly Cancel[];
  /** All changes after `#start` and up to `#end`. */
  #recent: FeedChange[] = [];
  #start: Position;
  #end: Position;
  /** The table has rows to read up to here. */
  #wanted: Position;
  #reading = false;
  #closed = false;

  /** `now` is a position that this worker's state has reached. `changedIndex` is that of the last invalidation. */
  constructor(
    parts: { readonly store: ReplicatedStore; readonly barrier: Barrier },
    now: Position,
    changedIndex: number,
  ) {
    const { store } = parts;
    this.#store = store;
    this.#barrier = parts.barrier;
    this.#start = now;
    this.#end = now;
    this.#wanted = endOfEntry(changedIndex);
    this.#cancels = [
      store.onInvalidation((event) => this.#notice(event), "awaited"),
      store.timers.every(TICK_MS, () => this.#wakeUntil(store.clock.monotonicMs())),
    ];
    void this.#catchUp();
  }

  /**
   * The subscriber's next changes, or an empty page soon after the monotonic time `untilMs`. Undefined if changes after
   * `after` were deleted.
   */
  async next(subscriber: Subscriber, after: Position, untilMs: number): Promise<FeedPage | undefined> {
    if (after >= this.#end) return new Promise((resolve) => this.#waiters.set(subscriber, { after, untilMs, resolve }));
    const page = after < this.#start ? await this.#read(after) : this.#recall(after);
    return page && { changes: page.changes.filter(subscriber.selects), through: page.through };
  }

  /** Ends the subscriber's wait with an empty page. */
  wake(subscriber: Subscriber): void {
    this.#answer(subscriber, []);
  }

  close(): void {
    this.#closed = true;
    for (const cancel of this.#cancels) cancel();
  }

  #notice(event: Invalidation): void {
    if (event.type === "keys" && !event.keys.some((key) => key[0] === KEY_KIND.feed)) return;
    this.#wanted = endOfEntry(event.index);
    // The store offers the new state only after all its listeners have run.
    queueMicrotask(() => void this.#catchUp());
  }

  async #catchUp(): Promise<void> {
    if (this.#reading) return;
    this.#reading = true;
    while (!this.#closed && this.#end < this.#wanted) {
      const wanted = this.#wanted;
      // Each subscriber meets the error again when it reads the skipped rows itself.
      const page = await this.#read(this.#end).catch(() => undefined);
      if (page === undefined) this.#skipTo(wanted);
      else if (page.through > this.#end) this.#publish(page);
      else await sleep(this.#store.timers, SNAPSHOT_WAIT_MS);
    }
    this.#reading = false;
  }

  #publish({ changes, through }: FeedPage): void {
    this.#recent.push(...changes);
    this.#end = through;
    if (this.#recent.length >= 2 * RECENT_CHANGES) {
      this.#start = this.#recent.splice(0, RECENT_CHANGES).at(-1)?.position ?? this.#start;
    }
    for (const [subscriber, { after }] of this.#waiters) {
      if (!changes.some(subscriber.selects)) continue;
      this.#answer(
        subscriber,
        changes.filter((change) => change.position > after && subscriber.selects(change)),
      );
    }
  }

  #skipTo(position: Position): void {
    this.#wakeUntil(Number.POSITIVE_INFINITY);
    this.#recent = [];
    this.#start = position;
    this.#end = position;
  }

  #wakeUntil(nowMs: number): void {
    for (const [subscriber, { untilMs }] of this.#waiters) if (untilMs <= nowMs) this.wake(subscriber);
  }

  #answer(subscriber: Subscriber, changes: readonly FeedChange[]): void {
    this.#waiters.get(subscriber)?.resolve({ changes, through: this.#end });
    this.#waiters.delete(subscriber);
  }

  async #read(after: Position): Promise<FeedPage | undefined> {
    return readPage(this.#store.localSnapshot(), this.#barrier, after);
  }

  #recall(after: Position): FeedPage {
    const first = this.#recent.findLastIndex(({ position }) => position <= after) + 1;
    const changes = this.#recent.slice(first, first + PAGE_CHANGES);
    return { changes, through: changes[PAGE_CHANGES - 1]?.position ?? this.#end };
  }
}
