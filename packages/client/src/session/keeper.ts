/** Keeps a credential with a limited lifetime, a token or a lease: renews it, and replaces it before it expires. */
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import { isRetryable } from "../transport/failure.ts";
import { aborted, linkedController, onAbort, TIMER_MS_MAX, throwIfAborted } from "../transport/signals.ts";
import type { CallOptions } from "../types.ts";
import type { Context } from "./context.ts";

export interface Lifetime {
  /** Infinity for a credential that never expires. */
  readonly ttlSeconds: number;
  readonly renewable: boolean;
  /** Set for a token that is known to allow only a number of requests. */
  readonly hasLimitedUses?: boolean;
}

export interface Grant extends Lifetime {
  /** Hands the credential to its user. If this fails, the previous credential stays in use. */
  adopt(): Promise<void> | void;
  renew(options: CallOptions): Promise<Lifetime>;
  /** Aborts if the credential must be replaced early. */
  readonly superseded?: AbortSignal;
  /** If given, renewals go on after the replacement, until this aborts. */
  readonly released?: AbortSignal;
  /** The part of `ttlSeconds` that had passed when the credential was acquired. */
  readonly ageSeconds?: number;
  /** The share of the TTL after which the credential is renewed or replaced. Default: two thirds. */
  readonly renewalShare?: number | undefined;
}

/** The bounds of the pause between failed replacements. */
export interface Backoff {
  readonly minMs?: number;
  readonly maxMs: number;
}

/** A credential is renewed or replaced when this share of its TTL has passed. The jitter shortens that time by up to its share. */
const RENEWAL_SHARE = 2 / 3;
const JITTER_SHARE = 0.15;
/** Prevents a busy loop if the server grants almost no time. */
const PAUSE_MS_MIN = 200;
const BACKOFF: Backoff = { maxMs: 10_000 };
/** In an outage, renewals are tried until this time is left, or half of the reserve if that is less. */
const REPLACEMENT_MS = 30_000;

export class Keeper {
  readonly #context: Context;
  readonly #acquire: (signal: AbortSignal) => Promise<Grant>;
  readonly #stop: AbortController;
  readonly #backoffAfter: (error: unknown) => Backoff | undefined;
  /** Ends the background work for the current credential. */
  #term: AbortController;
  /** The term whose replacement is being retried. */
  #ended: AbortController | undefined;
  #replacing: Promise<void> | undefined;

  constructor(
    context: Context,
    acquire: (signal: AbortSignal) => Promise<Grant>,
    backoffAfter: (error: unknown) => Backoff | undefined = () => undefined,
  ) {
    this.#context = context;
    this.#acquire = acquire;
    this.#stop = linkedController(context.closed);
    this.#term = linkedController(this.#stop.signal);
    this.#backoffAfter = backoffAfter;
  }

  /** Acquires the first credential or the next one. Simultaneous calls share one replacement. */
  replace(): Promise<void> {
    this.#replacing ??= this.#replace().finally(() => {
      this.#replacing = undefined;
    });
    return this.#replacing;
  }

  /** Acquires the first credential or the next one in the background, and tries until that succeeds. */
  insist(): void {
    void this.#replaceUntilDone(this.#term);
  }

  /** Resolves once no replacement is in progress. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#replacing?.catch(() => undefined);
  }

  async #replace(): Promise<void> {
    const { signal } = this.#stop;
    throwIfAborted("", signal);
    // The server starts the TTL later than this, so the estimate errs on the early side.
    const startMs = this.#context.clock.monotonicMs();
    const grant = await this.#acquire(signal);
    const term = linkedController(signal);
    // Renewals start first: adopting may take long, for example to drain a pool.
    const current = linkedController(term.signal, grant.superseded).signal;
    const renewing = grant.released === undefined ? current : linkedController(signal, grant.released).signal;
    onAbort(renewing, () => this.#context.recovered?.(grant));
    const due = Promise.race([
      this.#renewUntilDue(grant, startMs - (grant.ageSeconds ?? 0) * 1000, renewing),
      aborted(current),
    ]);
    try {
      await grant.adopt();
    } catch (error) {
      term.abort();
      throw error;
    }
    this.#term.abort();
    this.#term = term;
    void due.then(() => this.#replaceUntilDone(term));
  }

  /** Resolves when the credential must be replaced, or `signal` aborts. */
  async #renewUntilDue(grant: Grant, startMs: number, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#context;
    if (grant.ttlSeconds === Number.POSITIVE_INFINITY) return this.#sleepUntil(Number.POSITIVE_INFINITY, signal);
    let fullMs = grant.ttlSeconds * 1000;
    let endMs = startMs + fullMs;
    let { renewable } = grant;
    const { renewalShare = RENEWAL_SHARE } = grant;
    for (;;) {
      const reserveMs = fullMs * (1 - renewalShare * (1 - (JITTER_SHARE * random.below(1000)) / 1000));
      await this.#sleepUntil(Math.max(endMs - reserveMs, clock.monotonicMs() + PAUSE_MS_MIN), signal);
      const untilMs = endMs - Math.min(reserveMs / 2, REPLACEMENT_MS);
      const renewed = renewable ? await this.#renew(grant, untilMs, signal) : undefined;
      if (renewed === undefined) return;
      this.#context.recovered?.(grant);
      const ttlMs = renewed.ttlSeconds * 1000;
      endMs = renewed.startMs + ttlMs;
      // A shorter TTL than before means that the maximum is reached.
      renewable = renewed.renewable && ttlMs >= fullMs;
      fullMs = Math.max(fullMs, ttlMs);
    }
  }

  /** Undefined if the server refuses the renewal or stays unavailable until `untilMs`. */
  async #renew(
    grant: Grant,
    untilMs: number,
    signal: AbortSignal,
  ): Promise<(Lifetime & { startMs: number }) | undefined> {
    const { clock, deadlineMs, report } = this.#context;
    for (let failures = 0; !signal.aborted && clock.monotonicMs() < untilMs; failures++) {
      const startMs = clock.monotonicMs();
      try {
        return { ...(await grant.renew({ signal, deadlineMs: Math.min(deadlineMs, untilMs - startMs) })), startMs };
      } catch (error) {
        if (!signal.aborted) report(asError(error), grant);
        if (!isRetryable(error)) break;
        await this.#sleepUntil(Math.min(untilMs, this.#nextTryMs(failures, BACKOFF)), signal);
      }
    }
    return undefined;
  }

  /** A successful replacement aborts `term`. */
  async #replaceUntilDone(ended: AbortController): Promise<void> {
    const term = ended.signal;
    if (this.#ended === ended || term.aborted) return;
    this.#ended = ended;
    for (let failures = 0; !term.aborted; failures++) {
      try {
        await this.replace();
      } catch (error) {
        if (!term.aborted) this.#context.report(asError(error), term);
        await this.#sleepUntil(this.#nextTryMs(failures, this.#backoffAfter(error) ?? BACKOFF), term);
      }
    }
    this.#context.recovered?.(term);
  }

  #nextTryMs(failures: number, backoff: Backoff): number {
    return this.#context.clock.monotonicMs() + backoffMs(this.#context, { failures, ...backoff });
  }

  async #sleepUntil(atMs: number, signal: AbortSignal): Promise<void> {
    const { clock, backgroundTimers } = this.#context;
    while (!signal.aborted && clock.monotonicMs() < atMs) {
      await sleep(backgroundTimers, Math.min(Math.ceil(atMs - clock.monotonicMs()), TIMER_MS_MAX), signal);
    }
  }
}
