/** Renews a token or a lease for as long as it lasts, and says when it needs a successor. */
import { asError, backoffMs } from "@strongroom/runtime";
import type { CallLimits } from "../transport/failover.ts";
import { isInvalidToken, mayPass } from "../transport/failure.ts";
import { linkedController } from "../transport/signals.ts";
import { type Context, sleepUntil } from "./context.ts";

export interface Lifetime {
  /** Infinity for a credential that never expires. */
  readonly ttlSeconds: number;
  readonly renewable: boolean;
  /** Set for a token that is known to allow only a number of requests. */
  readonly hasLimitedUses?: boolean;
}

export interface Renewable extends Lifetime {
  renew(options: CallLimits): Promise<Lifetime>;
  /** The share of the TTL after which the credential is renewed or replaced. Default: two thirds. */
  readonly renewalShare?: number | undefined;
}

/** A credential is renewed or replaced when this share of its TTL has passed. The jitter shortens that time by up to its share. */
const RENEWAL_SHARE = 2 / 3;
const JITTER_SHARE = 0.15;
/** Prevents a busy loop if the server grants almost no time. */
const PAUSE_MS_MIN = 200;
const BACKOFF_MS_MAX = 10_000;
/** In an outage, a successor is due when this time is left, or half of the reserve if that is less. */
const REPLACEMENT_MS = 30_000;
/** A renewal that has little time leaves a hanging node sooner, but still gets this much. */
const RENEWAL_MS_MIN = 3000;
/** The server states a TTL in whole seconds. */
const ROUNDING_MS = 1000;

export class Renewals {
  readonly #context: Context;
  readonly #grant: Renewable;
  readonly #signal: AbortSignal;
  readonly #due = Promise.withResolvers<void>();
  /** Ends the wait for `#dueMs`. */
  #waiting: AbortController | undefined;
  #dueMs = 0;
  #endMs = 0;
  /** The longest TTL so far. A shorter one means that the maximum is near, or that an operator has lowered the TTL. */
  #fullMs = 0;
  #isShortened = false;

  /** `startMs` is the monotonic time at which the credential's TTL began. The renewals end with `signal`. */
  constructor(context: Context, grant: Renewable, { startMs, signal }: { startMs: number; signal: AbortSignal }) {
    this.#context = context;
    this.#grant = grant;
    this.#signal = signal;
    if (grant.ttlSeconds !== Number.POSITIVE_INFINITY) void this.#run(startMs);
  }

  /** Resolves when the credential needs a successor. The renewals go on, since none may be available. */
  get due(): Promise<void> {
    return this.#due.promise;
  }

  async #run(startMs: number): Promise<void> {
    let nextMs = this.#schedule(this.#grant, startMs);
    for (let failures = 0; nextMs !== undefined; ) {
      await sleepUntil(this.#context, nextMs, this.#signal);
      if (this.#signal.aborted) return;
      try {
        nextMs = await this.#renew();
        failures = 0;
      } catch (error) {
        nextMs = this.#signal.aborted ? undefined : this.#afterFailure(error, failures++);
      }
    }
  }

  async #renew(): Promise<number | undefined> {
    const { clock, deadlineMs } = this.#context;
    const startMs = clock.monotonicMs();
    const softDeadlineMs = Math.min(deadlineMs, Math.max(RENEWAL_MS_MIN, this.#dueMs - startMs));
    const lifetime = await this.#grant.renew({ signal: this.#signal, softDeadlineMs });
    this.#context.recovered?.(this.#grant);
    return this.#schedule(lifetime, startMs);
  }

  /** Notes a new lifetime. Returns the time of the next renewal, if there is one. */
  #schedule({ ttlSeconds, renewable }: Lifetime, startMs: number): number | undefined {
    const { clock, random } = this.#context;
    const { renewalShare = RENEWAL_SHARE } = this.#grant;
    const reserveShare = 1 - renewalShare * (1 - (JITTER_SHARE * random.below(1000)) / 1000);
    const ttlMs = ttlSeconds * 1000;
    this.#waiting?.abort();
    if (ttlMs === Number.POSITIVE_INFINITY) return undefined;
    this.#endMs = startMs + ttlMs;
    this.#isShortened = ttlMs < this.#fullMs;
    this.#fullMs = Math.max(this.#fullMs, ttlMs);
    const before = (ms: number): number => Math.max(this.#endMs - ms, clock.monotonicMs() + PAUSE_MS_MIN);
    const reserveMs = this.#fullMs * reserveShare;
    const isLasting = renewable && !this.#isShortened;
    void this.#becomeDue(before(isLasting ? Math.min(reserveMs / 2, REPLACEMENT_MS) : reserveMs));
    return renewable && ttlMs > 0 ? before(ttlMs * reserveShare) : undefined;
  }

  /** Returns the time of the next attempt, unless the server has said that the credential has ended. */
  #afterFailure(error: unknown, failures: number): number | undefined {
    const { clock, report } = this.#context;
    const nowMs = clock.monotonicMs();
    const leftMs = this.#endMs - nowMs;
    if (mayPass(error)) {
      report(asError(error), this.#grant);
      // The end that the client knows is no reason to stop: the server may have renewed the lease before it failed.
      const maxMs = leftMs > 0 ? Math.min(BACKOFF_MS_MAX, Math.max(PAUSE_MS_MIN, leftMs / 2)) : BACKOFF_MS_MAX;
      return nowMs + backoffMs(this.#context, { failures, maxMs });
    }
    const isOver = leftMs < ROUNDING_MS;
    // It is no fault that a credential reaches its maximum.
    if (!isOver || !this.#isShortened) report(asError(error), this.#grant);
    this.#due.resolve();
    // An operator may mend the policy or the role in time.
    return isOver || isInvalidToken(error) ? undefined : nowMs + leftMs / 2;
  }

  async #becomeDue(atMs: number): Promise<void> {
    const waiting = linkedController(this.#signal);
    [this.#waiting, this.#dueMs] = [waiting, atMs];
    await sleepUntil(this.#context, atMs, waiting.signal);
    if (!waiting.signal.aborted) this.#due.resolve();
    waiting.abort();
  }
}
