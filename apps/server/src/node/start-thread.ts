/** Starts the threads of a node, with heaps and a compiler that suit their work. */
import { setFlagsFromString } from "node:v8";
import type { MessagePort, Worker } from "node:worker_threads";
import { startOwnThread } from "@strongroom/os/release";
import { exposeCollector } from "./collector.ts";

export type ThreadName = "replica-thread" | "wal-thread" | "worker-thread";

export interface ThreadOptions {
  readonly transferList: readonly MessagePort[];
  readonly isMemoryShort: boolean;
}

/** A quarter of V8's default. Most functions run once in a request and only in part, so they would stay slow for minutes. */
const CALLS_BEFORE_OPTIMIZING = 100;
/**
 * A request's objects are garbage once the response is sent: a large young generation frees them without copying. A leader
 * allocates for its heartbeats even when idle, so V8 never shrinks that of a replica.
 */
const YOUNG_GENERATION_MB = { replica: 16, others: 64 };
/** These lower the peak of a node with one worker by about 50 MiB, for 15 % more CPU time. */
const SMALL_YOUNG_GENERATION_MB = { replica: 3, others: 12 };
/**
 * How much the old generation may grow before V8 marks it again. By default it is about a third, and also depends on
 * the bytes outside the heap. A replica keeps tens of mebibytes of log there, so under writes it was marked twice a
 * second. With 100, the garbage of a tenant's refused streams takes a node past 1 GiB.
 */
const HEAP_GROWING_PERCENT = 50;

export function startThread(name: ThreadName, workerData: unknown, options: ThreadOptions): Worker {
  // Workers trim their heaps when idle. V8's reducer also runs under load, and discards optimized code. A heap reads this flag
  // when it is created, and cached code does not depend on it.
  if (name === "worker-thread") setFlagsFromString("--no-memory-reducer");
  const { replica, others } = options.isMemoryShort ? SMALL_YOUNG_GENERATION_MB : YOUNG_GENERATION_MB;
  const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
  return startOwnThread(new URL(`../threads/${name}.${extension}`, import.meta.url), {
    workerData,
    transferList: [...options.transferList],
    name,
    resourceLimits: { maxYoungGenerationSizeMb: name === "replica-thread" ? replica : others },
  });
}

/**
 * Sets V8's flags for all threads. Call it when they have loaded their code: V8 rejects code that was cached under other
 * flags, and so would compile Node's own modules again in each thread.
 */
export function tuneThreads(): void {
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
  setFlagsFromString(`--invocation-count-for-maglev=${CALLS_BEFORE_OPTIMIZING}`);
  // By default, a collection discards the code of every function that has not run lately.
  setFlagsFromString("--no-flush-bytecode");
  // With this the flags are final, so the code that is loaded on use fits its cache at any time.
  exposeCollector();
}
