/** The subscriptions of one ExternalSecret: one for each login that its entries use. */
import type { ConsumerName, Delivery, Reader, Subscription } from "@strongroom/delivery";
import { StrongroomError } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { Source } from "./catalog.ts";
import type { Connection } from "./connection.ts";
import { type Fetched, fetchEntry, RefusedError } from "./fetch.ts";
import { failureAt } from "./limits.ts";
import type { Entry } from "./plan.ts";
import { isOnHold } from "./probe.ts";

export interface Wish {
  readonly connection: Connection;
  readonly delivery: Delivery;
  readonly entries: readonly Entry[];
  readonly source: Source;
  /** A new scope gets new credentials. */
  readonly scope: string;
  readonly pollMs: number;
  readonly reportAs: ConsumerName | undefined;
}

/** The values of all entries at one moment, by the fields of the entries. */
export interface Snapshot {
  readonly fetched: ReadonlyMap<string, Fetched>;
  /** Throws if these values replace data, and may lack a secret only because a restored backup does. */
  readonly checkHold?: (replacesData: boolean) => Promise<unknown>;
  /** Reports that the Secret has these values, so that the credentials before them may end. */
  readonly written: () => void;
}

type CloseOptions = Parameters<Subscription["close"]>[0];

/** Makes a delivery keep the old credentials and try again. */
class NotWrittenError extends StrongroomError {
  readonly code = "not_written";
}

class Feed {
  readonly wish: Wish;
  readonly subscription: Subscription;
  results: readonly (readonly [string, Fetched])[] | undefined;
  error: Error | undefined;
  generatedAtMs = 0;
  /** The delivery of `results` waits for this. */
  waiting: PromiseWithResolvers<void> | undefined;
  /** The secrets that the Secret was made of. Its keys do not tell, because of templates and rewrites. */
  #names: readonly string[] | undefined;
  #wasHeld = false;
  /** All secrets were read again since the Secret was last written, so none is from before a restore. */
  isReread = false;

  /** Reads the secrets of a store again. A generator issues nothing. */
  readonly reread = (): void => {
    if (this.wish.source.store) this.subscription.refresh({ reread: true });
  };

  constructor(wish: Wish, onChange: () => void) {
    const { connection, delivery, scope, pollMs } = wish;
    this.wish = wish;
    connection.rereaders.add(this.reread);
    this.subscription = delivery.subscribe({
      scope,
      pollMs,
      reportAs: wish.reportAs,
      render: (reader) => Promise.all(wish.entries.map((entry) => this.#fetch(reader, entry))),
      deliver: (results) => {
        this.results = results;
        this.error = undefined;
        this.waiting = Promise.withResolvers();
        onChange();
        return this.waiting.promise;
      },
      failed: (error) => {
        if (error instanceof NotWrittenError) return;
        this.error = error;
        onChange();
      },
    });
  }

  async checkHold(fetched: Snapshot["fetched"], replacesData: boolean): Promise<void> {
    const { entries, delivery, source } = this.wish;
    const names = new Set(entries.flatMap((entry) => namesIn(entry, fetched.get(entry.field)?.members)));
    const isComplete = (this.#names ?? entries.map(({ field }) => field)).every((name) => names.has(name));
    const [mayLose, wasHeld] = [replacesData && !isComplete, this.#wasHeld];
    const mayMix = replacesData && !this.isReread && source.store && Math.max(fetched.size, names.size) > 1;
    const isHeld = (mayLose || Boolean(mayMix)) && (await isOnHold(delivery));
    this.#wasHeld = mayLose && isHeld;
    if (this.#wasHeld) throw new SetupError("a secret may be missing from the restored cluster, which is on hold");
    if (isHeld || (mayLose && wasHeld)) {
      // Without a watch, a secret that was written back during the hold still looks absent.
      this.error = new SetupError("the cluster was restored: the secrets are being read again");
      this.isReread = true;
      this.reread();
      throw this.error;
    }
    this.#names = [...names];
  }

  refuse(): void {
    this.waiting?.reject(new NotWrittenError("the Secret was not written"));
  }

  close(options?: CloseOptions): void {
    this.wish.connection.rereaders.delete(this.reread);
    void this.subscription.close(options);
    this.refuse();
  }

  async #fetch(reader: Reader, entry: Entry): Promise<readonly [string, Fetched]> {
    try {
      return [entry.field, await fetchEntry(reader, entry, this.wish.source)];
    } catch (error) {
      if (error instanceof RefusedError) this.wish.connection.denied();
      throw failureAt("remote" in entry ? `${entry.field} (key ${entry.remote.key})` : entry.field, error);
    }
  }
}

export class Feeds {
  readonly #onChange: () => void;
  /** The wanted feeds, by their signatures. */
  #current = new Map<string, Feed>();
  /** Feeds of an earlier spec. They keep their credentials alive until the Secret has the new ones. */
  readonly #outgoing = new Map<string, Feed>();

  /** `onChange` is called for each new value or failure. */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get connections(): Connection[] {
    return [...this.#current.values(), ...this.#outgoing.values()].map(({ wish }) => wish.connection);
  }

  want(wishes: readonly Wish[]): void {
    const earlier = [...this.#current.values()];
    for (const [signature, feed] of this.#current) this.#outgoing.set(signature, feed);
    this.#current = new Map();
    for (const wish of wishes) {
      const { connection, entries, source, scope, pollMs } = wish;
      const signature = JSON.stringify([connection.id, entries, source.generator, scope, pollMs, wish.reportAs]);
      const feed = this.#outgoing.get(signature) ?? new Feed(wish, this.#onChange);
      this.#outgoing.delete(signature);
      this.#current.set(signature, feed);
      const isForced = earlier.some((old) => old.wish.scope !== scope);
      if (isForced) for (const old of earlier) old.reread();
    }
    for (const [signature, feed] of this.#outgoing) {
      // One that has never delivered has nothing in the Secret.
      if (feed.results === undefined && this.#outgoing.delete(signature)) feed.close();
    }
  }

  /** Returns undefined while a value has yet to arrive. Throws the failure of a feed. */
  snapshot(): Snapshot | undefined {
    const feeds = [...this.#current.values()];
    const failure = feeds.find(({ error }) => error !== undefined)?.error;
    if (failure !== undefined) throw failure;
    if (feeds.some(({ results }) => results === undefined)) return undefined;
    const waiting = feeds.map((feed) => feed.waiting);
    const fetched = new Map(feeds.flatMap(({ results = [] }) => results));
    return {
      fetched,
      checkHold: (replacesData) => Promise.all(feeds.map((feed) => feed.checkHold(fetched, replacesData))),
      written: () => {
        for (const one of waiting) one?.resolve();
        for (const feed of feeds) feed.isReread = false;
        for (const feed of this.#outgoing.values()) feed.close();
        this.#outgoing.clear();
      },
    };
  }

  /**
   * Generates values without a lease again when their interval is over. `sinceMs` is the time of those in the Secret.
   * Returns the time of the next call, or infinity.
   */
  regenerate({ nowMs, sinceMs }: { readonly nowMs: number; readonly sinceMs: number }): number {
    const fixed = [...this.#current.values()].filter(({ results }) => results?.some(([, { isFixed }]) => isFixed));
    const times = fixed.map((feed) => {
      feed.generatedAtMs = Math.max(feed.generatedAtMs, sinceMs);
      if (nowMs >= feed.generatedAtMs + feed.wish.pollMs) {
        feed.generatedAtMs = nowMs;
        feed.subscription.refresh({ reissue: true });
      }
      return feed.generatedAtMs + feed.wish.pollMs;
    });
    return Math.min(...times);
  }

  /** Reports that the delivered values are not in the Secret. */
  refuse(): void {
    for (const feed of [...this.#current.values(), ...this.#outgoing.values()]) feed.refuse();
  }

  /** Ends all subscriptions. Their credentials are revoked after the overlap. */
  close(options?: CloseOptions): void {
    for (const feed of [...this.#current.values(), ...this.#outgoing.values()]) feed.close(options);
    this.#current.clear();
    this.#outgoing.clear();
  }
}

/** Names the secrets that an entry has found. A `find` never gives its bare field, since it cannot tell that it has all. */
function namesIn({ kind, field }: Entry, members: Fetched["members"]): string[] {
  if (members === undefined) return [];
  return kind === "find" ? [...members.keys()].map((name) => `${field} ${name}`) : [field];
}
