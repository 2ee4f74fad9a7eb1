/** Runs the searches of this node's audit streams and of the archive, each on a thread that does nothing else meanwhile. */
import { once } from "node:events";
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import type { ArchiveSearch, FetchObject, SearchQuery } from "@strongroom/audit";
import type { ClientAbsence } from "@strongroom/audit/search";
import type { Budgets } from "@strongroom/core";
import { LogicalError } from "@strongroom/logical";
import { startOwnThread } from "@strongroom/os/release";
import { type Cancel, Slots, type Timers } from "@strongroom/runtime";
import { RESOURCE_LIMITS } from "./audit-indexes.ts";
import { KnownReaders, type SearchResult } from "./known-readers.ts";

export type SearchJob =
  | {
      readonly source: "directory";
      readonly query: SearchQuery;
      readonly earlier: SearchResult | undefined;
      readonly indexKey: Uint8Array;
      readonly absence: ClientAbsence | undefined;
    }
  /** The thread posts the name of each file to `files`, and gets a `FetchedObject`. */
  | ({ readonly source: "archive"; readonly files: MessagePort } & ArchiveSearch);

export interface SearchAnswer extends SearchResult {
  /** Set by a search for a client. */
  readonly absence?: ClientAbsence;
}

export interface FetchedObject {
  readonly name: string;
  readonly file: Uint8Array | undefined;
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
  /** From the last search for a client. It is kept here, since the thread may end before the next one. */
  #absence: ClientAbsence | undefined;
  #idle: { readonly thread: Worker; readonly cancelEnd: Cancel } | undefined;

  constructor(directory: string, timers: Timers, { searches }: Pick<Budgets, "searches">) {
    this.#searches = searches;
    this.#directory = directory;
    this.#timers = timers;
    this.#known = new KnownReaders(timers);
  }

  /** Resolves with a page as JSON. Rejects with `LogicalError` if the node is busy or the search takes too long. */
  search(query: SearchQuery, indexKey: Uint8Array): Promise<string> {
    return this.#inTurn(query, async (signal) => {
      const { absence, ...result } = await this.#run(
        {
          source: "directory",
          query,
          earlier: this.#known.resultFor(query),
          indexKey,
          absence: query.client === "" ? undefined : this.#absence,
        },
        signal,
      );
      this.#absence = absence ?? this.#absence;
      this.#known.remember(query, result);
      return result.page;
    });
  }

  /** Resolves with a list of pages as JSON, and rejects like `search`. This thread reads the store, and the other decrypts. */
  searchArchive(search: ArchiveSearch, fetch: FetchObject): Promise<string> {
    return this.#inTurn(search.query, async (signal) => {
      const { port1: own, port2: files } = new MessageChannel();
      own.on("message", (name: string) => {
        void fetch(name).then((file) => own.postMessage({ name, file } satisfies FetchedObject));
      });
      try {
        return (await this.#run({ ...search, source: "archive", files }, signal)).page;
      } finally {
        own.close();
      }
    });
  }

  /** Ends all searches. Idempotent. */
  close(): void {
    this.#closing.abort();
    this.#known.clear();
    this.#endIdle();
  }

  async #inTurn({ tenant }: SearchQuery, work: (signal: AbortSignal) => Promise<string>): Promise<string> {
    const account = { tenant: tenant === undefined ? "root" : (tenant.outermostId ?? ""), client: tenant?.path ?? "" };
    this.#searches.draw(account, 1);
    const late = new AbortController();
    const cancel = this.#timers.after(SEARCH_TIMEOUT_MS, () => late.abort());
    const signal = AbortSignal.any([late.signal, this.#closing.signal]);
    const run = (): Promise<string> => this.#threads.use(signal, () => work(signal), tenant === undefined);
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

  async #run(job: SearchJob, signal: AbortSignal): Promise<SearchAnswer> {
    signal.throwIfAborted();
    const thread = this.#takeIdle() ?? this.#start();
    try {
      thread.postMessage(job, job.source === "archive" ? [job.files] : []);
      const [result] = (await once(thread, "message", { signal })) as [SearchAnswer];
      signal.throwIfAborted();
      this.#endIdle();
      this.#idle = { thread, cancelEnd: this.#timers.after(IDLE_MS, () => this.#endIdle()) };
      return result;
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
