/** A request worker's thread. */
import { flushCompileCache } from "node:module";
import { parentPort, workerData } from "node:worker_threads";
import { BodyMemory } from "@strongroom/api";
import { SharedKeys } from "@strongroom/barrier";
import { portChannel } from "@strongroom/cluster";
import type { Subsystem } from "@strongroom/core";
import { asError, MetricsRegistry, type MetricsSnapshot, present } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { createLogger } from "../logger.ts";
import { freeDeadBuffers } from "../node/dead-buffers.ts";
import { trimIdleHeap, workerHeap } from "../node/idle-heap.ts";
import type { FromWorkerThread, ToWorkerThread, WorkerThreadData } from "../node/thread-messages.ts";
import { WorkerHost } from "../node/worker-host.ts";
import { WorkerTurnover } from "../seal/worker-turnover.ts";
import { SharedLog } from "../shared-log.ts";

// Node would write the cache only when the thread ends, too late for the threads and nodes that start next.
flushCompileCache();

const { settings, keysBuffer, logBuffer, turnoverBuffer, bodyCounts, bodyTokenCounts, bodySlot, replicaPort, index } =
  workerData as WorkerThreadData;
const main = present(parentPort, "this file is run as a thread");
const logs = new SharedLog(logBuffer);
const logger = await createLogger({
  shared: logs,
  name: "core",
  format: settings.logFormat,
  fields: { node: settings.name, thread: `worker-${index}` },
});
const metrics = new MetricsRegistry();
const tell = (message: FromWorkerThread): void => main.postMessage(message);
const onFatal = (error: Error): void => tell({ type: "fatal", message: error.message });
const waiting = new Map<number, (snapshots: readonly MetricsSnapshot[]) => void>();
const reloading = new Map<number, (succeeded: boolean) => void>();
/** This worker was asked to end, and accepts no new connections. */
const replaced = Promise.withResolvers<void>();
const othersEnded = Promise.withResolvers<void>();
let nextId = 1;

function allMetrics(): Promise<readonly MetricsSnapshot[]> {
  const id = nextId++;
  return new Promise((resolve) => {
    waiting.set(id, resolve);
    tell({ type: "all-metrics", id });
  });
}

function reload(subsystem: Subsystem): Promise<boolean> {
  const id = nextId++;
  return new Promise((resolve) => {
    reloading.set(id, resolve);
    tell({ type: "reload", id, subsystem });
  });
}

async function end(host: WorkerHost, { graceMs, isStop }: ToWorkerThread & { readonly type: "close" }): Promise<void> {
  await host.stopListening();
  replaced.resolve();
  await host.close(graceMs, othersEnded.promise, isStop);
}

/** Ends this thread between two turns. Node aborts the process if a thread is terminated while it reads from an HTTP/2 client. */
function exit(): void {
  tell({ type: "closed" });
  process.exit();
}

try {
  const host = await WorkerHost.open({
    settings,
    index,
    keptRootKey: (workerData as WorkerThreadData).keptRootKey,
    keys: SharedKeys.attach(keysBuffer),
    channel: portChannel(replicaPort),
    clock: nodeClock,
    timers: nodeTimers,
    entropy: nodeEntropy,
    logger,
    logs,
    metrics,
    allMetrics,
    reload,
    onCertified: () => tell({ type: "certified" }),
    onHttpsCertificate: () => tell({ type: "https-certificate" }),
    turnover: WorkerTurnover.attach(turnoverBuffer),
    bodies: new BodyMemory({
      counts: bodyCounts,
      tokenCounts: bodyTokenCounts,
      slot: bodySlot,
      limitBytes: settings.bodyMemoryBytes,
    }),
    restartWorkers: () => {
      tell({ type: "restart-workers" });
      return replaced.promise;
    },
    onFatal,
    reusePort: settings.sharesPorts,
    loopbackHostsOnly: false,
  });
  main.on("message", (message: ToWorkerThread) => {
    switch (message.type) {
      case "metrics":
        tell({ type: "metrics", id: message.id, snapshot: metrics.snapshot() });
        return;
      case "all-metrics":
        waiting.get(message.id)?.(message.snapshots);
        waiting.delete(message.id);
        return;
      case "reloaded":
        reloading.get(message.id)?.(message.succeeded);
        reloading.delete(message.id);
        return;
      case "reopen":
        host.reopenAuditDevices();
        return;
      case "certificates":
        host.setCertificates(message.certificates);
        return;
      case "others-ended":
        othersEnded.resolve();
        return;
      case "close":
        end(host, message).then(
          () => nodeTimers.immediate(exit),
          (error: unknown) => onFatal(asError(error)),
        );
        return;
    }
  });
  trimIdleHeap(nodeTimers, workerHeap());
  freeDeadBuffers({ clock: nodeClock, timers: nodeTimers, port: replicaPort });
  tell({ type: "ready" });
} catch (error) {
  logger.error("a worker cannot start", { error: asError(error) });
  onFatal(asError(error));
}
