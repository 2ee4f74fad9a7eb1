/** Keeps a credential with a limited lifetime, a token or a lease: renews it, and replaces it before it expires. */
import { asError, sleep } from "@strongroom/runtime";
import { isRetryable } from "../transport/failure.ts";
import { linkedController, throwIfAborted } from "../transport/signals.ts";
import type { CallOptions } from "../types.ts";
import { backoffMs, type Context, TIMER_MS_MAX } from "./context.ts";

export interface Lifetime {
  /** Infinity for a credential that never expires. */
  readonly ttlSeconds: number;
  readonly renewable: boolean;
}

export interface Grant extends Lifetime {
  /** Hands the credential to its user. If this fails, the previous credential stays in use. */
  adopt(): Promise<void> | void;
  renew(options: CallOptions): Promise<Lifetime>;
  /** Aborts if the credential must be replaced early. */
  readonly superseded?: AbortSignal;
}

/** A credential is renewed or replaced when this share of its TTL is left, or up to the jitter earlier. */
const RESERVE_SHARE = 1 / 3;
const JITTER_SHARE = 1 / 10;
/** Prevents a busy loop if the server grants almost no time. */
const PAUSE_MS_MIN = 200;
const BACKOFF_MS_MAX = 10_000;

export class Keeper {
  readonly #context: Context;
  readonly #acquire: (signal: AbortSignal) => Promise<Grant>;
  readonly #stop: AbortController;
  /** Ends the background work for the current credential. */
  #term: AbortController | undefined;
  #replacing: Promise<void> | undefined;

  constructor(context: Context, acquire: (signal: AbortSignal) => Promise<Grant>) {
    this.#context = context;
    this.#acquire = acquire;
    this.#stop = linkedController(context.closed);
  }

  /** Acquires the first credential or the next one. Simultaneous calls share one replacement. */
  replace(): Promise<void> {
    this.#replacing ??= this.#replace().finally(() => {
      this.#replacing = undefined;
    });
    return this.#replacing;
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
    const due = this.#renewUntilDue(grant, startMs, linkedController(term.signal, grant.superseded).signal);
    try {
      await grant.adopt();
    } catch (error) {
      term.abort();
      throw error;
    }
    this.#term?.abort();
    this.#term = term;
    void due.then(() => this.#replaceUntilDone(term.signal));
  }

  /** Resolves when the credential must be replaced, or `signal` aborts. */
  async #renewUntilDue(grant: Grant, startMs: number, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#context;
    if (grant.ttlSeconds === Number.POSITIVE_INFINITY) return this.#sleepUntil(Number.POSITIVE_INFINITY, signal);
    let fullMs = grant.ttlSeconds * 1000;
    let endMs = startMs + fullMs;
    let { renewable } = grant;
    for (;;) {
      const reserveMs = fullMs * (RESERVE_SHARE + (JITTER_SHARE * random.below(1000)) / 1000);
      await this.#sleepUntil(Math.max(endMs - reserveMs, clock.monotonicMs() + PAUSE_MS_MIN), signal);
      // Half of the reserve is kept for the replacement.
      const renewed = renewable ? await this.#renew(grant, endMs - reserveMs / 2, signal) : undefined;
      if (renewed === undefined) return;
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
        if (!signal.aborted) report(asError(error));
        if (!isRetryable(error)) break;
        await this.#sleepUntil(Math.min(untilMs, this.#nextTryMs(failures)), signal);
      }
    }
    return undefined;
  }

  /** A successful replacement aborts `term`. */
  async #replaceUntilDone(term: AbortSignal): Promise<void> {
    for (let failures = 0; !term.aborted; failures++) {
      try {
        await this.replace();
      } catch (error) {
        if (!term.aborted) this.#context.report(asError(error));
        await this.#sleepUntil(this.#nextTryMs(failures), term);
      }
    }
  }

  #nextTryMs(failures: number): number {
    return this.#context.clock.monotonicMs() + backoffMs(this.#context, { failures, maxMs: BACKOFF_MS_MAX });
  }

  async #sleepUntil(atMs: number, signal: AbortSignal): Promise<void> {
    const { clock, backgroundTimers } = this.#context;
    while (!signal.aborted && clock.monotonicMs() < atMs) {
      await sleep(backgroundTimers, Math.min(Math.ceil(atMs - clock.monotonicMs()), TIMER_MS_MAX), signal);
    }
  }
}
