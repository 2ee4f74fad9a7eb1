/** The replica's thread. It ends on request, or if its state may be inconsistent. */
import { flushCompileCache } from "node:module";
import { parentPort, workerData } from "node:worker_threads";
import { SharedKeys } from "@strongroom/barrier";
import { openThreadWal, portChannel, withDiskAdvice } from "@strongroom/cluster";
import { asError, MetricsRegistry, present, StrongroomError } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { createLogger } from "../logger.ts";
import { freeDeadBuffers } from "../node/dead-buffers.ts";
import { heapOfBuffers, trimIdleHeap } from "../node/idle-heap.ts";
import { AwaitsMemberError, ReplicaHost } from "../node/replica-host.ts";
import type { FromReplicaThread, ReplicaThreadData, ToReplicaThread } from "../node/thread-messages.ts";
import { SharedLog } from "../shared-log.ts";

const JOIN_FAILURES = new Set(["join_refused", "join_unavailable", "bad_join_token", "unknown_join_token"]);

// Node would write the cache only when the thread ends, too late for the threads and nodes that start next.
flushCompileCache();

const { settings, keysBuffer, logBuffer, walPort } = workerData as ReplicaThreadData;
const main = present(parentPort, "this file is run as a thread");
const logger = await createLogger({
  shared: new SharedLog(logBuffer),
  name: "raft",
  format: settings.logFormat,
  fields: { node: settings.name, thread: "replica" },
});
const metrics = new MetricsRegistry();
const tell = (message: FromReplicaThread): void => main.postMessage(message);
const onFatal = (error: Error): void => tell({ type: "fatal", message: error.message });

try {
  const host = await ReplicaHost.open({
    settings,
    keys: SharedKeys.attach(keysBuffer),
    clock: nodeClock,
    timers: nodeTimers,
    random: nodeRandom,
    entropy: nodeEntropy,
    logger,
    metrics,
    openWal: (_directory, wal, events) => openThreadWal(wal, { schedule: queueMicrotask }, { port: walPort, events }),
    onDamaged: () => tell({ type: "damaged" }),
    onFetching: () => tell({ type: "fetching-state" }),
    onFatal,
  });
  main.on("message", (message: ToReplicaThread) => {
    switch (message.type) {
      case "attach":
        host.attach(portChannel(message.port));
        return;
      case "certified":
        host.certified().catch((error: unknown) => onFatal(asError(error)));
        return;
      case "report-damage":
        tell({ type: host.canBeHealed() ? "damaged" : "nothing-to-heal" });
        return;
      case "metrics":
        host.updateMetrics();
        tell({ type: "metrics", id: message.id, snapshot: metrics.snapshot() });
        return;
      case "close":
        host.close(message.handOverMs).then(
          () => tell({ type: "closed" }),
          (error: unknown) => onFatal(asError(error)),
        );
        return;
    }
  });
  trimIdleHeap(nodeTimers, heapOfBuffers());
  freeDeadBuffers({ clock: nodeClock, timers: nodeTimers, port: walPort });
  tell({ type: "ready" });
} catch (error) {
  const reason = withDiskAdvice(asError(error));
  logger.error("the replica cannot start", { error: reason });
  if (error instanceof AwaitsMemberError) tell({ type: "start-again" });
  else if (error instanceof StrongroomError && JOIN_FAILURES.has(error.code))
    tell({ type: "not-admitted", code: error.code, message: error.message });
  else onFatal(reason);
}
