/** Keeps a credential with a limited lifetime, a token or a lease: renews it, and replaces it before it expires. */
import { asError, backoffMs } from "@strongroom/runtime";
import { aborted, linkedController, onAbort, throwIfAborted } from "../transport/signals.ts";
import { type Context, sleepUntil } from "./context.ts";
import { type Renewable, Renewals } from "./renewals.ts";

export interface Grant extends Renewable {
  /** Hands the credential to its user. If this fails, the previous credential stays in use. */
  adopt(): Promise<void> | void;
  /** Aborts if the credential must be replaced early. */
  readonly superseded?: AbortSignal;
  /** If given, renewals go on after the replacement, until this aborts. */
  readonly released?: AbortSignal;
  /** The part of `ttlSeconds` that had passed when the credential was acquired. */
  readonly ageSeconds?: number;
}

/** The bounds of the pause between failed replacements. */
export interface Backoff {
  readonly minMs?: number;
  readonly maxMs: number;
}

const BACKOFF: Backoff = { maxMs: 10_000 };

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
    const renewing = grant.released === undefined ? term.signal : linkedController(signal, grant.released).signal;
    onAbort(renewing, () => this.#context.recovered?.(grant));
    const ageMs = (grant.ageSeconds ?? 0) * 1000;
    const renewals = new Renewals(this.#context, grant, { startMs: startMs - ageMs, signal: renewing });
    const due = Promise.race([renewals.due, aborted(current), aborted(renewing)]);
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
        const pauseMs = backoffMs(this.#context, { failures, ...(this.#backoffAfter(error) ?? BACKOFF) });
        await sleepUntil(this.#context, this.#context.clock.monotonicMs() + pauseMs, term);
      }
    }
    this.#context.recovered?.(term);
  }
}
