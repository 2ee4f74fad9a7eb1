/** Subscriptions to the changes of secrets: each change once and in order, or an explicit resync. See ADR 18. */
import type { Barrier } from "@strongroom/barrier";
import type { Counter, Metrics } from "@strongroom/runtime";
import {
  type Invalidation,
  OutcomeUnknownError,
  type ReplicatedStore,
  runTransaction,
  type Transaction,
  UnavailableError,
} from "@strongroom/storage";
import type { Budgets } from "../budgets/budgets.ts";
import type { Account } from "../budgets/pool.ts";
import { readLocally } from "../common/read-locally.ts";
import { resyncCounter } from "./feed-metrics.ts";
import { type FeedChange, floorOf } from "./feed-rows.ts";
import { FeedTail, type Subscriber } from "./feed-tail.ts";
import { endOfEntry, type Position } from "./position.ts";
import { keepRecording, type Recordings } from "./recordings.ts";
import { Revisions } from "./revisions.ts";

export interface Subscription extends Subscriber {
  /** The UUID of a mount, or `ALL_MOUNTS`. */
  readonly subject: string;
  /** A revision; empty for the changes from now on. */
  readonly after: string;
  readonly account: Account;
}

export type FeedEvent =
  | { readonly type: "change"; readonly revision: string; readonly change: FeedChange }
  | { readonly type: "bookmark"; readonly revision: string }
  | { readonly type: "resync"; readonly revision: string; readonly reason: string };

/** Yields a bookmark or a resync, then the changes, and a bookmark every few seconds, until `signal` is aborted. */
export type FeedEvents = (signal: AbortSignal) => AsyncIterable<FeedEvent>;

interface ChangeFeedParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly recordings: Recordings;
  readonly budgets: Pick<Budgets, "turns">;
  readonly metrics: Metrics;
}

/** Clients are promised a message every 10 s. With the tick of the tail, an idle stream gets a bookmark every 9 s. */
const BOOKMARK_MS = 8_500;
/** The charge for delivering a change. A write with thousands of subscribers must not block the worker. */
const DELIVERY_MS = 1 / 64;
const RENEWAL_DEADLINE_MS = 10_000;
const FOREIGN = "the revision belongs to another mount or cluster";
const GONE = "the changes after the last revision are no longer kept";

export class ChangeFeed {
  readonly #parts: ChangeFeedParts;
  readonly #resyncs: Counter;
  /** By subject, so that subscribers that arrive together share one command. */
  readonly #renewals = new Map<string, Promise<number>>();
  /** Exists while there are subscribers. */
  #tail: FeedTail | undefined;
  #subscribers = 0;
  #changedIndex = 0;

  constructor(parts: ChangeFeedParts) {
    this.#parts = parts;
    this.#resyncs = resyncCounter(parts.metrics);
  }

  /**
   * Starts the recording and fixes the first position. This worker's state must be at least as new as the request.
   * Throws `LogicalError` and the errors of a write.
   */
  async subscribe(subscription: Subscription): Promise<FeedEvents> {
    const { store, barrier } = this.#parts;
    const { subject, after } = subscription;
    const revisions = new Revisions(barrier.clusterId, subject);
    const asked = after === "" ? undefined : revisions.parse(after);
    const renewAtMs = await this.#renew(subject);
    const now = this.#now();
    const from =
      (position: Position, first: FeedEvent): FeedEvents =>
      (signal) =>
        this.#follow(subscription, { revisions, position, first, renewAtMs }, signal);
    if (after === "") return from(now, { type: "bookmark", revision: revisions.format(now) });
    if (asked === undefined || asked > now) return from(now, this.#resync(revisions.format(now), FOREIGN));
    if (asked < readLocally(store, floorOf) || !this.#isRecorded(subject, asked)) {
      return from(now, this.#resync(revisions.format(now), GONE));
    }
    return from(asked, { type: "bookmark", revision: after });
  }

  onInvalidation(event: Invalidation): void {
    this.#changedIndex = event.index;
  }

  async *#follow(subscription: Subscription, start: Start, signal: AbortSignal): AsyncGenerator<FeedEvent, void> {
    const { store } = this.#parts;
    const { subject } = subscription;
    const { revisions } = start;
    let { position, renewAtMs } = start;
    let bookmarkMs = store.clock.monotonicMs() + BOOKMARK_MS;
    const tail = this.#join();
    signal.addEventListener("abort", () => tail.wake(subscription));
    try {
      yield start.first;
      while (!signal.aborted) {
        const page = await tail.next(subscription, position, bookmarkMs);
        await this.#parts.budgets.turns.take(subscription.account, (page?.changes.length ?? 0) * DELIVERY_MS);
        signal.throwIfAborted();
        if (page === undefined || !this.#isRecorded(subject, position)) {
          renewAtMs = await this.#renew(subject);
          position = this.#now();
          yield this.#resync(revisions.format(position), GONE);
          continue;
        }
        for (const change of page.changes)
          yield { type: "change", revision: revisions.format(change.position), change };
        if (page.through > position) position = page.through;
        if (store.clock.monotonicMs() < bookmarkMs) continue;
        bookmarkMs = store.clock.monotonicMs() + BOOKMARK_MS;
        yield { type: "bookmark", revision: revisions.format(position) };
        if (store.logTimeMs() >= renewAtMs) renewAtMs = await this.#renew(subject);
      }
    } finally {
      this.#leave();
    }
  }

  #join(): FeedTail {
    this.#tail ??= new FeedTail(this.#parts, this.#now(), this.#changedIndex);
    this.#subscribers++;
    return this.#tail;
  }

  #leave(): void {
    if (--this.#subscribers > 0) return;
    this.#tail?.close();
    this.#tail = undefined;
  }

  #now(): Position {
    return readLocally(this.#parts.store, (tx) => endOfEntry(tx.appliedIndex));
  }

  /** True if `subject` was recorded without interruption from `position` until now. */
  #isRecorded(subject: string, position: Position): boolean {
    const { store, recordings } = this.#parts;
    const since = readLocally(store, (tx) => recordings.since(tx, subject));
    return since !== undefined && since <= position;
  }

  #resync(revision: string, reason: string): FeedEvent {
    this.#resyncs.add();
    return { type: "resync", revision, reason };
  }

  /** Resolves to the log time of the next renewal. */
  #renew(subject: string): Promise<number> {
    return this.#renewals.getOrInsertComputed(subject, () =>
      this.#keep(subject).finally(() => this.#renewals.delete(subject)),
    );
  }

  async #keep(subject: string): Promise<number> {
    const { store } = this.#parts;
    const keep = (tx: Transaction): number => keepRecording(tx, subject, store.logTimeMs());
    const deadlineMs = store.clock.monotonicMs() + RENEWAL_DEADLINE_MS;
    try {
      return (await runTransaction(store, keep, { mode: "write", deadlineMs })).result;
    } catch (cause) {
      if (!(cause instanceof OutcomeUnknownError)) throw cause;
      throw new UnavailableError("no leader confirmed the watch within its deadline; try again", { cause });
    }
  }
}

interface Start {
  readonly revisions: Revisions;
  readonly position: Position;
  readonly first: FeedEvent;
  readonly renewAtMs: number;
}
