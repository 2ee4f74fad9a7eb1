/** Runs the searches of this node's audit streams, each on a thread that exists only as long as its search. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { SearchQuery } from "@strongroom/audit";
import { LogicalError } from "@strongroom/logical";
import type { Timers } from "@strongroom/runtime";

/** Includes the wait for a thread. It ends before the command line's own timeout of a minute. */
export const SEARCH_TIMEOUT_MS = 45_000;
const RUNNING_MAX = 2;
const WAITING_MAX = 16;
const RESOURCE_LIMITS = { maxOldGenerationSizeMb: 192, maxYoungGenerationSizeMb: 8 };

export class AuditSearchThreads {
  readonly #directory: string;
  readonly #timers: Timers;
  readonly #closing = new AbortController();
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(directory: string, timers: Timers) {
    this.#directory = directory;
    this.#timers = timers;
  }

  /** Resolves with a page as JSON. Rejects with `LogicalError` if the node is busy or the search takes too long. */
  async search(query: SearchQuery): Promise<string> {
    if (this.#waiting.length >= WAITING_MAX) throw new LogicalError("overloaded", "it runs too many searches");
    const late = new AbortController();
    const cancel = this.#timers.after(SEARCH_TIMEOUT_MS, () => late.abort());
    const signal = AbortSignal.any([late.signal, this.#closing.signal]);
    // The searches ahead of this one began earlier, so they also time out earlier.
    if (this.#running < RUNNING_MAX) this.#running++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await this.#run(query, signal);
    } catch (error) {
      if (!signal.aborted) throw error;
      const why = late.signal.aborted ? "the search took too long; choose a shorter period" : "it is shutting down";
      throw new LogicalError("overloaded", why);
    } finally {
      cancel();
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }

  /** Ends all searches. Idempotent. */
  close(): void {
    this.#closing.abort();
  }

  async #run(query: SearchQuery, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted();
    const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
    const thread = new Worker(new URL(`../threads/audit-search-thread.${extension}`, import.meta.url), {
      name: "audit search",
      workerData: { directory: this.#directory, query },
      resourceLimits: RESOURCE_LIMITS,
    });
    try {
      const [page] = await once(thread, "message", { signal });
      return page as string;
    } finally {
      await thread.terminate();
    }
  }
}
