/** Sessions with a server, for client libraries that cannot limit or abandon them by themselves. */
import { Slots } from "@strongroom/runtime";
import type { ConnectionSettings } from "../driver.ts";

export interface SessionKind<S> {
  /** Leaves nothing open if it rejects. */
  open(signal: AbortSignal): Promise<S>;
  /** Whether an idle session can still be used. */
  isAlive(session: S): Promise<boolean>;
  /** Says goodbye to the server and closes the session. */
  end(session: S): void;
  /** Closes the session at once, whatever it does. What it was asked rejects. */
  destroy(session: S): void;
}

type SessionLimits = Pick<
  ConnectionSettings,
  "maxOpenConnections" | "maxIdleConnections" | "maxConnectionLifetimeSeconds"
>;

interface Pooled<S> {
  readonly session: S;
  /** Aborted at the end of the lifetime. */
  readonly expiry: AbortSignal | undefined;
}

const MAX_TIMEOUT_MS = 2 ** 31 - 1;
/** An unused session ends after this time, and with it the last one of a deleted connection. */
const IDLE_MS = 60_000;

export class SessionPool<S> {
  readonly #kind: SessionKind<S>;
  readonly #limits: SessionLimits;
  /** Each with the signal that ends it if it is still idle then. */
  readonly #idle: Map<Pooled<S>, AbortSignal> = new Map();
  readonly #slots: Slots;
  #waiting = 0;
  #closed = false;

  constructor(kind: SessionKind<S>, limits: SessionLimits) {
    this.#kind = kind;
    this.#limits = limits;
    this.#slots = new Slots(limits.maxOpenConnections);
  }

  /**
   * Runs `work` with a session that nothing else uses, as soon as there is one. The session is closed if `work` throws or
   * the signal is aborted. Throws the signal's reason, the errors of the client library, and those of `work`.
   */
  async use<T>(signal: AbortSignal, work: (session: S) => Promise<T>): Promise<T> {
    this.#waiting += 1;
    const release = await this.#slots.take(signal).finally(() => this.#waiting--);
    try {
      signal.throwIfAborted();
      const pooled = await this.#take(signal);
      const result = await this.#run(pooled.session, signal, work);
      this.#keep(pooled);
      return result;
    } finally {
      release();
    }
  }

  /** Closes the idle sessions now, and the others as soon as their work ends. */
  close(): void {
    this.#closed = true;
    this.endIdle();
  }

  /** Closes the idle sessions, so that the next use opens a new one. */
  endIdle(): void {
    for (const { session } of this.#idle.keys()) this.#kind.end(session);
    this.#idle.clear();
  }

  async #take(signal: AbortSignal): Promise<Pooled<S>> {
    for (const pooled of this.#idle.keys()) {
      this.#idle.delete(pooled);
      const alive = await this.#run(pooled.session, signal, (session) => this.#kind.isAlive(session));
      if (alive) return pooled;
      this.#kind.destroy(pooled.session);
    }
    const session = await this.#kind.open(signal);
    const lifetimeMs = Math.min(MAX_TIMEOUT_MS, 1000 * this.#limits.maxConnectionLifetimeSeconds);
    const pooled = { session, expiry: lifetimeMs > 0 ? AbortSignal.timeout(lifetimeMs) : undefined };
    pooled.expiry?.addEventListener("abort", () => {
      if (this.#idle.delete(pooled)) this.#kind.end(session);
    });
    return pooled;
  }

  async #run<T>(session: S, signal: AbortSignal, work: (session: S) => Promise<T>): Promise<T> {
    const abort = (): void => this.#kind.destroy(session);
    signal.addEventListener("abort", abort, { once: true });
    try {
      signal.throwIfAborted();
      const result = await work(session);
      signal.throwIfAborted();
      return result;
    } catch (error) {
      this.#kind.destroy(session);
      throw signal.aborted ? signal.reason : error;
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  #keep(pooled: Pooled<S>): void {
    const wanted = this.#idle.size < Math.max(this.#limits.maxIdleConnections, this.#waiting);
    const keeps = wanted && !this.#closed && pooled.expiry?.aborted !== true;
    if (!keeps) {
      this.#kind.end(pooled.session);
      return;
    }
    const unused = AbortSignal.timeout(IDLE_MS);
    this.#idle.set(pooled, unused);
    unused.addEventListener("abort", () => {
      if (this.#idle.get(pooled) === unused && this.#idle.delete(pooled)) this.#kind.end(pooled.session);
    });
  }
}
