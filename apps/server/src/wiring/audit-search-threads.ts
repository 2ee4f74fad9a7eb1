/** Runs the searches of this node's audit streams, each on a thread that does nothing else meanwhile. */
import { once } from "node:events";
import type { Worker } from "node:worker_threads";
import type { SearchQuery } from "@strongroom/audit";
import type { Budgets } from "@strongroom/core";
import { LogicalError } from "@strongroom/logical";
import { startOwnThread } from "@strongroom/os/release";
import { type Cancel, Slots, type Timers } from "@strongroom/runtime";
import { RESOURCE_LIMITS } from "./audit-indexes.ts";
import { KnownReaders, type SearchResult } from "./known-readers.ts";

export interface SearchJob {
  readonly query: SearchQuery;
  readonly earlier: SearchResult | undefined;
  readonly indexKey: Uint8Array;
}

/** Includes the wait for a thread. It ends before the command line's own timeout of a minute. */
export const SEARCH_TIMEOUT_MS = 45_000;
const RUNNING_MAX = 2;
/** One thread waits this long for the next page or poll, since starting a thread costs more than continuing a search. */
const IDLE_MS = 10_000;

export class AuditSearchThreads {
  readonly #directory: string;
  readonly #timers: Timers;
  readonly #known: KnownReaders;
  readonly #closing = new AbortController();
  readonly #searches: Budgets["searches"];
  /** Separate for the root namespace and for tenants, so that tenants cannot keep an operator's search waiting. */
  readonly #threads = new Slots(RUNNING_MAX);
  /** A tenant's further searches wait here, and not before those of other tenants. */
  readonly #tenants = new Slots(1);
  #idle: { readonly thread: Worker; readonly cancelEnd: Cancel } | undefined;

  constructor(directory: string, timers: Timers, { searches }: Pick<Budgets, "searches">) {
    this.#searches = searches;
    this.#directory = directory;
    this.#timers = timers;
    this.#known = new KnownReaders(timers);
  }

  /** Resolves with a page as JSON. Rejects with `LogicalError` if the node is busy or the search takes too long. */
  async search(query: SearchQuery, indexKey: Uint8Array): Promise<string> {
    const { tenant } = query;
    const account = { tenant: tenant === undefined ? "root" : (tenant.outermostId ?? ""), client: tenant?.path ?? "" };
    this.#searches.draw(account, 1);
    const late = new AbortController();
    const cancel = this.#timers.after(SEARCH_TIMEOUT_MS, () => late.abort());
    const signal = AbortSignal.any([late.signal, this.#closing.signal]);
    const run = (): Promise<string> =>
      this.#threads.use(signal, () => this.#run(query, indexKey, signal), tenant === undefined);
    try {
      return await (tenant === undefined ? run() : this.#tenants.use(signal, run, account.tenant));
    } catch (error) {
      if (!signal.aborted) throw error;
      const why = late.signal.aborted ? "the search took too long; choose a shorter period" : "it is shutting down";
      throw new LogicalError("overloaded", why);
    } finally {
      cancel();
      this.#searches.add(account, -1);
    }
  }

  /** Ends all searches. Idempotent. */
  close(): void {
    this.#closing.abort();
    this.#known.clear();
    this.#endIdle();
  }

  async #run(query: SearchQuery, indexKey: Uint8Array, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted();
    const thread = this.#takeIdle() ?? this.#start();
    try {
      thread.postMessage({ query, earlier: this.#known.resultFor(query), indexKey } satisfies SearchJob);
      const [result] = (await once(thread, "message", { signal })) as [SearchResult];
      signal.throwIfAborted();
      this.#known.remember(query, result);
      this.#endIdle();
      this.#idle = { thread, cancelEnd: this.#timers.after(IDLE_MS, () => this.#endIdle()) };
      return result.page;
    } catch (error) {
      await thread.terminate();
      throw error;
    }
  }

  #start(): Worker {
    const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
    const thread = startOwnThread(new URL(`../threads/audit-search-thread.${extension}`, import.meta.url), {
      name: "audit search",
      workerData: this.#directory,
      resourceLimits: RESOURCE_LIMITS,
    });
    // A thread can reach its memory limit just after its answer.
    return thread.on("error", () => {
      if (this.#idle?.thread === thread) this.#endIdle();
    });
  }

  #takeIdle(): Worker | undefined {
    const idle = this.#idle;
    this.#idle = undefined;
    idle?.cancelEnd();
    return idle?.thread;
  }

  #endIdle(): void {
    void this.#takeIdle()?.terminate();
  }
}
