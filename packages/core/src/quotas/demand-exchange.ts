/**
 * Tells the workers of the cluster how many requests each gets from clients near their limit. Each worker has one row,
 * which it writes at most once a second, never for a single request.
 */
import type { Barrier } from "@strongroom/barrier";
import { type Cancel, type Entropy, fromUtf8, utf8 } from "@strongroom/runtime";
import {
  KEY_KIND,
  limitMs,
  makeKey,
  prefixRange,
  type ReplicatedStore,
  runTransaction,
  type TimeLimit,
} from "@strongroom/storage";
import { firstRows } from "../common/first-rows.ts";
import { type Demand, EXCHANGE_MS, type RateLimiter, type Usage } from "./rate-limiter.ts";

const INDEX = Uint8Array.of(0x94);
const PURPOSE = "request-demand";
/** Rows of workers that have ended are ignored after this time, and deleted after the second. */
const STALE: TimeLimit = { leastMs: 3_000, roundTrips: 8 };
const ABANDONED_MS = 60_000;
const COMMIT_LIMIT: TimeLimit = { leastMs: 2 * EXCHANGE_MS, roundTrips: 5 };
const WORKER_ID_BYTES = 8;
const ROWS_AT_ONCE = 256;

interface Report {
  readonly atMs: number;
  readonly demand: Readonly<Record<string, Usage>>;
}

export class DemandExchange {
  readonly #limiter: RateLimiter;
  readonly #store: ReplicatedStore;
  readonly #barrier: Barrier;
  readonly #key: Uint8Array;
  readonly #cancel: Cancel;
  #hasRow = false;
  #running = false;

  constructor(parts: {
    readonly limiter: RateLimiter;
    readonly store: ReplicatedStore;
    readonly barrier: Barrier;
    readonly entropy: Entropy;
  }) {
    this.#limiter = parts.limiter;
    this.#store = parts.store;
    this.#barrier = parts.barrier;
    this.#key = makeKey(KEY_KIND.index, INDEX, parts.entropy.bytes(WORKER_ID_BYTES));
    this.#cancel = this.#store.timers.every(EXCHANGE_MS, () => void this.run());
  }

  close(): void {
    this.#cancel();
  }

  /** One exchange. Never rejects: without it the worker keeps its shares. */
  async run(): Promise<void> {
    const demand = this.#limiter.measure(this.#store.clock.monotonicMs());
    if (this.#running || this.#barrier.sealed || (demand.size === 0 && !this.#hasRow)) return;
    this.#running = true;
    try {
      await this.#publish(demand);
      this.#limiter.share(await this.#others());
    } catch {
      // The next exchange is a second away.
    } finally {
      this.#running = false;
    }
  }

  async #publish(demand: Demand): Promise<void> {
    const report: Report = { atMs: Math.floor(this.#store.logTimeMs()), demand: Object.fromEntries(demand) };
    const deadlineMs = this.#store.clock.monotonicMs() + limitMs(COMMIT_LIMIT, this.#store.timings);
    await runTransaction(
      this.#store,
      (tx) => {
        if (demand.size === 0) return tx.delete(this.#key);
        const { term, value } = this.#barrier.sealValue(this.#key, PURPOSE, utf8(JSON.stringify(report)));
        tx.put(this.#key, term, value);
      },
      { mode: "write", deadlineMs },
    );
    this.#hasRow = demand.size > 0;
  }

  async #others(): Promise<Demand> {
    const sums = new Map<string, Usage>();
    const abandoned: Uint8Array[] = [];
    const nowMs = this.#store.logTimeMs();
    const own = Buffer.from(this.#key);
    const range = prefixRange(makeKey(KEY_KIND.index, INDEX));
    for (const { key, row } of await firstRows(this.#store.localSnapshot(), range, ROWS_AT_ONCE)) {
      if (own.equals(key)) continue;
      const report = JSON.parse(fromUtf8(this.#barrier.openValue(key, PURPOSE, row))) as Report;
      if (nowMs - report.atMs > ABANDONED_MS) abandoned.push(key);
      if (nowMs - report.atMs > limitMs(STALE, this.#store.timings)) continue;
      for (const [client, demand] of Object.entries(report.demand)) {
        const { perSecond = 0, allowed = 0 } = sums.get(client) ?? {};
        sums.set(client, { perSecond: perSecond + demand.perSecond, allowed: allowed + demand.allowed });
      }
    }
    if (abandoned.length > 0) {
      const deadlineMs = this.#store.clock.monotonicMs() + limitMs(COMMIT_LIMIT, this.#store.timings);
      const remove = (tx: { delete(key: Uint8Array): void }): void => {
        for (const key of abandoned) tx.delete(key);
      };
      await runTransaction(this.#store, remove, { mode: "write", deadlineMs });
    }
    return sums;
  }
}
