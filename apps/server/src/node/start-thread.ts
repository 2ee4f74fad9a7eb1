/** Starts the threads of a node, with heaps and a compiler that suit their work. */
import { setFlagsFromString } from "node:v8";
import type { MessagePort, Worker } from "node:worker_threads";
import { startOwnThread } from "@strongroom/os/release";

export type ThreadName = "replica-thread" | "wal-thread" | "worker-thread";

/** A quarter of V8's default. Most functions run once in a request and only in part, so they would stay slow for minutes. */
const CALLS_BEFORE_OPTIMIZING = 100;
/** A request's objects are garbage once the response is sent: a large young generation frees them without copying. */
const YOUNG_GENERATION_MB = 64;
/** A leader allocates for its heartbeats even when idle, so V8 never shrinks its young generation. */
const REPLICA_YOUNG_GENERATION_MB = 16;
/**
 * How much the old generation may grow before V8 marks it again. By default it is about a third, and also depends on
 * the bytes outside the heap. A replica keeps tens of mebibytes of log there, so under writes it was marked twice a
 * second. With 100, the garbage of a tenant's refused streams takes a node past 1 GiB.
 */
const HEAP_GROWING_PERCENT = 50;

export function startThread(name: ThreadName, workerData: unknown, transferList: readonly MessagePort[]): Worker {
  // The log's thread is the first of a node.
  if (name === "wal-thread") {
    setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
    setFlagsFromString(`--invocation-count-for-maglev=${CALLS_BEFORE_OPTIMIZING}`);
    // By default, a collection discards the code of every function that has not run lately.
    setFlagsFromString("--no-flush-bytecode");
  }
  const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
  return startOwnThread(new URL(`../threads/${name}.${extension}`, import.meta.url), {
    workerData,
    transferList: [...transferList],
    name,
    resourceLimits: {
      maxYoungGenerationSizeMb: name === "replica-thread" ? REPLICA_YOUNG_GENERATION_MB : YOUNG_GENERATION_MB,
    },
  });
}
