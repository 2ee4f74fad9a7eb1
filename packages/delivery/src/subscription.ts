/** Renders and delivers for one consumer, again whenever something that it read has changed. */
import { ClientOptionsError, isRetryable, ResponseError } from "@strongroom/client/http";
import { asError, backoffMs, type Cancel } from "@strongroom/runtime";
import { describeVanished } from "@strongroom/variables";
import type { Consumer } from "./consumer.ts";
import type { Credential } from "./credentials.ts";
import { Difference, endsBy, type Versions } from "./difference.ts";
import { EndWatch } from "./end-watch.ts";
import { KeptNames } from "./kept-names.ts";
import { OneState } from "./one-state.ts";
import { Reading } from "./reading.ts";
import { reportsOf } from "./reports.ts";
import type { Start } from "./rollout/start.ts";
import type { Dependent, Source } from "./source.ts";
import type { Sources } from "./sources.ts";
import type { Surroundings } from "./surroundings.ts";
import type { Origin, Subscription, SubscriptionStatus } from "./types.ts";

const BACKOFF = { minMs: 250, maxMs: 30_000 } as const;
const SUPERSEDED = new Error("the value is no longer the newest");
const CLOSED = new ClientOptionsError("the subscription is closed");

export class Subscriber<Value> implements Subscription, Dependent {
  readonly reportAs: Dependent["reportAs"];
  readonly pollMs: number | undefined;
  readonly #around: Surroundings;
  readonly #sources: Sources;
  readonly #consumer: Consumer<Value>;
  readonly #onClosed: () => void;
  /** The sources of the last delivery and of all attempts since, so that a retry issues nothing new. */
  readonly #joined = new Set<Source>();
  /** The credentials that the consumer's target may contain, and those of the running render. */
  readonly #held = new Set<Credential>();
  readonly #ends: EndWatch | undefined;
  #reading: Reading | undefined;
  /** What the target holds, as of the last delivery. */
  #delivered: Versions = new Map();
  /** The names that it holds. */
  #names: KeptNames | undefined;
  /** The keys of the vanished names that the consumer has been told of. */
  #announced: ReadonlySet<string> = new Set();
  readonly #oneState: OneState;
  /** True if the next render takes the state that was just read. */
  #isPinned = false;
  #superseded: AbortController | undefined;
  /** Set while the next delivery replaces only the credentials that end by this monotonic time. */
  #narrowedToMs: number | undefined;
  /** Chooses the KV versions of the first delivery, and learns those of the later ones. */
  #start: Start | undefined;
  #status: SubscriptionStatus = { state: "pending", error: undefined, failures: 0, deliveredAtMs: undefined };
  /** The attempts in a row that have failed, as a whole or in a part. */
  #setbacks = 0;
  #isDue = false;
  #running: Promise<void> | undefined;
  /** Resolves with the error of the next attempt, if any. */
  #outcome = Promise.withResolvers<Error | undefined>();
  #cancelRetry: Cancel | undefined;
  #closing: Promise<void> | undefined;

  constructor(around: Surroundings, sources: Sources, consumer: Consumer<Value>, onClosed: () => void) {
    this.pollMs = consumer.pollMs;
    this.reportAs = consumer.reportAs;
    this.#around = around;
    this.#sources = sources;
    this.#consumer = consumer;
    this.#onClosed = onClosed;
    this.#oneState = new OneState(around, this);
    this.#ends = consumer.ended && new EndWatch(around.context, (origin) => consumer.ended?.(origin));
    this.#wake();
  }

  get status(): SubscriptionStatus {
    if (this.#closing !== undefined) return { ...this.#status, state: "closed" };
    const delivered = [...this.#delivered];
    return {
      ...this.#status,
      doubt: this.#doubt(),
      isOutdated: delivered.some(([source, version]) => source.version !== version),
      unverified: delivered.map(([source]) => source.unverified).find(Boolean),
    };
  }

  get origins(): ReadonlySet<Origin> {
    return this.#joined;
  }

  get validForMs(): number {
    let endMs = Number.POSITIVE_INFINITY;
    for (const version of this.#delivered.values()) endMs = Math.min(endMs, version?.endMs?.() ?? endMs);
    return Math.max(0, endMs - this.#around.context.clock.monotonicMs());
  }

  async settled(): Promise<void> {
    if (this.#closing !== undefined) throw CLOSED;
    if (this.#running === undefined && this.#status.state === "current") return;
    const error = await this.#outcome.promise;
    if (error !== undefined) throw error;
  }

  refresh({ reread = false, reissue = false }: { reread?: boolean; reissue?: boolean } = {}): void {
    if (this.#closing !== undefined) return;
    if (reread || reissue) for (const source of this.#joined) source.refresh(reissue);
    this.#wake();
  }

  changed(source: Source): void {
    const seen = this.#reading?.seen;
    if (this.#closing === undefined && this.#delivered.has(source)) this.#ends?.watch(this.#delivered);
    if (seen?.has(source) === true && seen.get(source) !== source.version) this.#wake();
  }

  /** Tries again at once if the last attempt failed. */
  retry(): void {
    if (this.#setbacks > 0) this.#wake();
  }

  close({
    overlapMs = this.#around.overlapMs,
    staysInUse = false,
  }: Parameters<Subscription["close"]>[0] = {}): Promise<void> {
    this.#closing ??= this.#close(overlapMs, staysInUse);
    return this.#closing;
  }

  async #close(overlapMs: number, staysInUse: boolean): Promise<void> {
    this.#cancelRetry?.();
    this.#ends?.watch(new Map());
    this.#outcome.resolve(CLOSED);
    this.#reading?.end();
    this.#superseded?.abort(SUPERSEDED);
    this.#onClosed();
    // A running delivery may yet write a credential to the target.
    const release = Promise.resolve(this.#running).then(() => {
      if (staysInUse) this.#around.reports.abandon(this, this.reportAs);
      this.#names = undefined;
      this.#keepOnly(new Map(), new Map(), overlapMs);
    });
    if (this.#running === undefined) await release;
  }

  #doubt(): Error | undefined {
    const { outage, session } = this.#around;
    if (this.validForMs === 0) return new ResponseError("a credential has expired or was revoked");
    const vanished = this.#names?.vanished ?? new Map();
    if (vanished.size > 0) return new ResponseError(`it keeps old values: ${describeVanished(vanished.values())}`);
    // Without a token, no stream or poll learns of a change.
    const lost = outage.error ?? (session.isAuthenticated ? undefined : session.loginError);
    const cause = [...this.#delivered.keys()].map((source) => source.doubt ?? lost).find(Boolean);
    return cause && new ResponseError(`the cluster cannot confirm the value: ${cause.message}`);
  }

  #wake(): void {
    this.#isDue = true;
    this.#cancelRetry?.();
    // The first step waits, so that changes of one moment cause one render.
    this.#running ??= Promise.resolve().then(() => this.#run());
    this.#superseded?.abort(SUPERSEDED);
  }

  async #run(): Promise<void> {
    while (this.#isDue && this.#closing === undefined) {
      this.#isDue = false;
      const error = await this.#attempt();
      if (this.#closing !== undefined) break;
      if (error !== SUPERSEDED) this.#record(error);
    }
    this.#running = undefined;
    if (this.#setbacks === 0 || this.#closing !== undefined) return;
    const { context } = this.#around;
    const pauseMs = backoffMs(context, { ...BACKOFF, failures: this.#setbacks - 1 });
    this.#cancelRetry = context.timers.after(pauseMs, () => this.#wake());
  }

  async #attempt(): Promise<Error | undefined> {
    /** The credentials that no earlier attempt has handed to `deliver`. */
    const unsent = new Set<Credential>();
    const narrowedToMs = this.#narrowedToMs;
    const isFirst = this.#status.deliveredAtMs === undefined;
    const names = new KeptNames(this.#names, this.#consumer);
    const reading = new Reading({
      keep: names.keep,
      pinned: this.#isPinned ? this.#oneState.proven : undefined,
      kept: (source) => {
        const held = this.#delivered.get(source);
        return narrowedToMs === undefined || endsBy(held, narrowedToMs) ? undefined : held;
      },
      start: () => {
        const start = isFirst ? this.#consumer.startsIn?.()?.start : undefined;
        this.#start ??= start;
        return start;
      },
      sources: this.#sources,
      scope: this.#consumer.scope,
      join: (want) => {
        const source = this.#sources.join(want, this);
        this.#joined.add(source);
        return source;
      },
      onRead: ({ credential }) => {
        if (credential === undefined || this.#held.has(credential)) return;
        credential.holders.add(this);
        this.#held.add(credential);
        unsent.add(credential);
      },
    });
    const superseded = new AbortController();
    let isDelivering = false;
    this.#isPinned = false;
    this.#reading = reading;
    this.#superseded = superseded;
    try {
      const value = await this.#render(reading);
      if (this.#closing !== undefined) return undefined;
      this.#announce(names, reading);
      isDelivering = true;
      const { versions, fallbacks } = reading;
      const difference = new Difference({
        held: this.#delivered,
        rendered: versions,
        fallbacks,
        names: { held: this.#names, rendered: names },
        isStart: isFirst && this.#consumer.startsIn?.()?.start !== undefined,
        isNarrowed: narrowedToMs !== undefined,
        narrow: (endMs) => {
          this.#narrowedToMs = endMs;
          this.#wake();
        },
      });
      await this.#consumer.deliver(value, { superseded: superseded.signal, versions, difference });
      this.#narrowedToMs = undefined;
      // The versions that were held back are next.
      if (narrowedToMs !== undefined || (isFirst && this.#start !== undefined && this.#around.follows))
        this.#isDue ||= difference.holdsBack;
      if (this.#consumer.isInEffect?.() === false) {
        for (const credential of unsent) this.#release(credential);
        return undefined;
      }
      this.#delivered = versions;
      this.#names = names;
      if (this.#closing === undefined) this.#ends?.watch(versions);
      this.#start?.adopt(difference.rendered);
      this.#keepOnly(versions, reading.seen, this.#around.overlapMs);
      return undefined;
    } catch (error) {
      if (isDelivering && error !== SUPERSEDED) unsent.clear();
      if (error !== SUPERSEDED) this.#narrowedToMs = undefined;
      if (isFirst && error !== SUPERSEDED) this.#start?.forget(this.#joined);
      const nowMs = this.#around.context.clock.monotonicMs();
      for (const credential of this.#held) {
        const hasEnded = credential.endMs + this.#around.context.deadlineMs <= nowMs;
        if (hasEnded || unsent.has(credential)) this.#release(credential);
      }
      return asError(error);
    }
  }

  /** Throws `SUPERSEDED` if the render has seen half of a change. So does one that fails, since that may be the cause. */
  async #render(reading: Reading): Promise<Value> {
    let value: Value;
    try {
      value = await this.#consumer.render(reading);
    } catch (error) {
      reading.end();
      throw !isRetryable(error) && (await this.#isTorn(reading).catch(() => false)) ? SUPERSEDED : error;
    }
    reading.end();
    if (await this.#isTorn(reading)) throw SUPERSEDED;
    return value;
  }

  /** With true, another render is due, on the state that was read. Throws `CallError`. */
  async #isTorn({ state }: Reading): Promise<boolean> {
    const isOpen = this.#closing === undefined && this.#oneState.isOpen(state);
    const changed = isOpen ? await this.#oneState.prove(state) : [];
    this.#isPinned = changed.length > 0;
    if (this.#status.deliveredAtMs === undefined) this.#start?.forget(changed);
    // A source may have moved on before the render took its pinned version.
    if (this.#isPinned || [...state].some(([source, version]) => source.version !== version)) this.#wake();
    return this.#isPinned;
  }

  #announce(names: KeptNames, { isComplete }: Reading): void {
    if (!isComplete) names.carryOver();
    const { vanished } = names;
    const news = [...vanished].filter(([key]) => !this.#announced.has(key)).map(([, name]) => name);
    this.#announced = new Set(vanished.keys());
    if (news.length > 0) this.#consumer.vanished?.(describeVanished(news));
  }

  #record(error: Error | undefined): void {
    const { clock, report } = this.#around.context;
    const { failures, deliveredAtMs } = this.#status;
    this.#setbacks = error === undefined && this.#reading?.isComplete === true ? 0 : this.#setbacks + 1;
    this.#status =
      error === undefined
        ? { state: "current", error, failures: 0, deliveredAtMs: clock.wallMs() }
        : { state: "failing", error, failures: failures + 1, deliveredAtMs };
    // After a success with another render due, waiters wait for that one.
    if (error !== undefined || !this.#isDue) {
      this.#outcome.resolve(error);
      this.#outcome = Promise.withResolvers();
    }
    try {
      if (error !== undefined) this.#consumer.failed?.(error);
    } catch (thrown) {
      report(asError(thrown));
    }
  }

  /** A source that was `seen` and not `delivered` is still followed. */
  #keepOnly(delivered: Versions, seen: Versions, overlapMs: number): void {
    this.#around.reports.set(this, this.reportAs, [...reportsOf(delivered), ...(this.#names?.reports ?? [])]);
    const used = new Set([...delivered.values()].map((version) => version?.credential));
    for (const credential of this.#held) if (!used.has(credential)) this.#release(credential, overlapMs);
    for (const source of this.#joined) {
      if (delivered.has(source) || seen.has(source)) continue;
      this.#joined.delete(source);
      this.#sources.leave(source, this, overlapMs);
    }
  }

  #release(credential: Credential, overlapMs?: number): void {
    this.#held.delete(credential);
    this.#sources.credentials.release(credential, this, overlapMs);
  }
}
