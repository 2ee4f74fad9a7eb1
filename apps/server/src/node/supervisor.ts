/**
 * The main thread of a node: starts, connects and stops the others. If a worker ends unexpectedly, or the replica
 * reports that its state may be inconsistent, the process ends. Sealing replaces all workers, since a thread's copies
 * of keys disappear only with the thread. A damaged table is replaced while the threads start, so it restarts them all.
 * So does a full disk, once there is room.
 */
import { join } from "node:path";
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { SharedKeys } from "@strongroom/barrier";
import { asError, type MetricsSnapshot, StrongroomError } from "@strongroom/runtime";
import { DATA_DAMAGED } from "@strongroom/storage";
import { WorkerTurnover } from "../seal/worker-turnover.ts";
import { withCertificates } from "../settings/certificate-reloader.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { prepareAuditDirectory } from "../wiring/audit-directory.ts";
import { NOT_ADMITTED } from "./admission-conditions.ts";
import { certificateMetrics } from "./certificate-metrics.ts";
import { FullDisk, isNoRoom } from "./full-disk.ts";
import { processMetrics } from "./process-metrics.ts";
import { restartCondition } from "./release-conditions.ts";
import type { ThreadName } from "./start-thread.ts";
import type { SupervisorParts } from "./supervisor-parts.ts";
import type {
  FromReplicaThread,
  FromWorkerThread,
  ReplicaThreadData,
  ToReplicaThread,
  ToWorkerThread,
  WalThreadData,
  WorkerThreadData,
} from "./thread-messages.ts";
import { ThreadMetrics } from "./thread-metrics.ts";

/** The cluster has not admitted this node with its join token. A later attempt may succeed. */
export class NotAdmittedError extends StrongroomError {
  readonly code: string;

  constructor({ code, message }: Record<"code" | "message", string>) {
    super(message);
    this.code = code;
  }
}

class ThreadFailedError extends StrongroomError {
  readonly code = "thread_failed";
}

interface RunningWorker {
  readonly thread: Worker;
  readonly index: number;
  /** True if the thread was asked to end. */
  ending: boolean;
  isReady: boolean;
}

const BODY_TOKEN_COUNTERS = 4096;
const HAND_OVER_MS = 2_000;
const WORKER_GRACE_MS = 2_000;
const SEALING_GRACE_MS = 250;
const CLOSE_TIMEOUT_MS = 10_000;
const FETCHING_STATE = "data_damaged: this node is replacing its damaged data; send the request to another node";

export class Supervisor {
  /** For threads that start from now on. */
  #settings: NodeSettings;
  readonly #parts: SupervisorParts;
  readonly #keys: SharedKeys = SharedKeys.create();
  readonly #turnover: WorkerTurnover = WorkerTurnover.create();
  /** Slots for each worker and for its replacement while it ends. */
  readonly #bodyCounts: SharedArrayBuffer;
  readonly #bodyTokenCounts: SharedArrayBuffer;
  readonly #workers = new Set<RunningWorker>();
  readonly #metrics: ThreadMetrics;
  #replica: Worker | undefined;
  #wal: Worker | undefined;
  /** Generation of the workers: those of one generation have ended before the next but one starts. */
  #generation = 0;
  #restarting: Promise<void> = Promise.resolve();
  #closing: Promise<void> | undefined;
  #failed = false;
  /** True if all threads must start again, because the table is damaged or the disk is full. */
  #isHealing = false;
  #isFull = false;
  /** Held only while the threads restart. */
  #keptRootKey: Uint8Array | undefined;
  readonly #fullDisk: FullDisk;

  private constructor(settings: NodeSettings, parts: SupervisorParts) {
    this.#settings = settings;
    this.#parts = parts;
    this.#metrics = new ThreadMetrics(parts.timers);
    this.#fullDisk = new FullDisk(settings, parts);
    this.#bodyCounts = new SharedArrayBuffer(2 * settings.workers * Int32Array.BYTES_PER_ELEMENT);
    this.#bodyTokenCounts = new SharedArrayBuffer(BODY_TOKEN_COUNTERS * this.#bodyCounts.byteLength);
  }

  /** Resolves when all workers are listening. */
  static async start(settings: NodeSettings, parts: SupervisorParts): Promise<Supervisor> {
    const supervisor = new Supervisor(settings, parts);
    try {
      const started = supervisor.#start();
      supervisor.#restarting = started.catch(() => {});
      await started;
      return supervisor;
    } catch (error) {
      await supervisor.close();
      throw error;
    }
  }

  async #start(): Promise<void> {
    await this.#startThreads();
    await this.#restartWhileNeeded();
  }

  /** A full disk is no failure: the threads must then start again. */
  async #startThreads(): Promise<void> {
    try {
      if (this.#closing === undefined) await this.#startReplica();
      if (this.#closing !== undefined) return;
      // The replica is a member by now, and may vote before the last worker listens.
      if (this.#settings.joinToken !== undefined)
        this.#parts.metrics.condition(NOT_ADMITTED, this.#parts.clock).clear();
      // The replica has locked the data directory, and no worker writes.
      prepareAuditDirectory(this.#settings, this.#parts);
      await this.#startWorkers();
      if (!this.#isFull) this.#fullDisk.recovered();
    } catch (error) {
      if (this.#failed || !isNoRoom(error)) throw error;
      this.#fail(asError(error));
    }
  }

  /** Makes the audit devices open new files and connections, as log rotation needs. */
  reopenAuditDevices(): void {
    this.#tellWorkers({ type: "reopen" });
  }

  /** Makes all workers use the current certificates for new handshakes. */
  reloadCertificates(): void {
    this.#tellWorkers({ type: "certificates", certificates: this.#parts.certificates() });
  }

  #tellWorkers(message: ToWorkerThread): void {
    for (const { thread } of this.#workers) thread.postMessage(message);
  }

  /**
   * Starts all threads again, to join the cluster of `joinToken`. Only for a node that waits for its initialisation. Throws
   * like `start`.
   */
  join(joinToken: string): Promise<void> {
    const joined = this.#restarting.then(async () => {
      await this.#stopThreads();
      this.#settings = { ...this.#settings, joinToken };
      await this.#start();
    });
    this.#restarting = joined.catch(() => {});
    return joined;
  }

  /** Finishes running requests, transfers leadership, and ends all threads. Idempotent. */
  close(): Promise<void> {
    this.#fullDisk.close();
    this.#closing ??= this.#stopThreads();
    return this.#closing;
  }

  /** Runs after a change of workers that is in progress. */
  #heal(): void {
    if (this.#isHealing) return;
    this.#isHealing = true;
    this.#restarting = this.#restarting
      .then(() => this.#restartWhileNeeded())
      .catch((error: unknown) => this.#fail(asError(error)));
  }

  /** If no member has sent the state, the damage can stop the new threads too. */
  async #restartWhileNeeded(): Promise<void> {
    try {
      while (this.#isHealing && !this.#failed && this.#closing === undefined) await this.#restartThreads();
    } finally {
      this.#dropRootKey();
    }
  }

  #dropRootKey(): void {
    this.#keptRootKey?.fill(0);
    this.#keptRootKey = undefined;
  }

  async #restartThreads(): Promise<void> {
    if (!this.#isFull) this.#parts.logger.warn("this node's table is damaged; restarting its threads to replace it");
    // The workers end first, so that a request to seal the node is not undone.
    await this.#endWorkers([...this.#workers], SEALING_GRACE_MS);
    this.#keptRootKey ??= this.#keys.isOpen() ? this.#keys.rootKey() : undefined;
    await this.#stopThreads();
    if (this.#isFull) await this.#fullDisk.waitForRoom({ sealed: this.#keptRootKey === undefined });
    [this.#isHealing, this.#isFull] = [false, false];
    await this.#startThreads();
  }

  async #startReplica(): Promise<void> {
    while ((await this.#spawnReplica()) === "start-again" && this.#closing === undefined) {
      await this.#replica?.terminate();
      await this.#wal?.terminate();
    }
  }

  #spawnReplica(): Promise<"ready" | "start-again"> {
    const { port1, port2 } = new MessageChannel();
    const directory = join(this.#settings.dataDirectory, "wal");
    this.#wal = this.#spawn("wal-thread", { directory, replicaPort: port2 } satisfies WalThreadData, [port2]);
    const data: ReplicaThreadData = {
      settings: this.#settings,
      keysBuffer: this.#keys.buffer,
      logBuffer: this.#parts.logBuffer,
      walPort: port1,
    };
    const replica = this.#spawn("replica-thread", data, [port1]);
    this.#replica = replica;
    return new Promise((resolve, reject) => {
      replica.on("message", (message: FromReplicaThread) => {
        if (message.type === "ready" || message.type === "start-again") resolve(message.type);
        else if (message.type === "damaged") this.#heal();
        else if (message.type === "fetching-state") this.#listenWhileFetching();
        else if (message.type === "metrics") this.#metrics.receive(message.id, message.snapshot);
        else if (message.type === "not-admitted") {
          this.#failed = true;
          reject(new NotAdmittedError(message));
        } else if (message.type === "fatal") {
          const error = new ThreadFailedError(message.message);
          reject(error);
          this.#fail(error);
        }
      });
      replica.on("exit", () => reject(new ThreadFailedError("the replica thread has stopped")));
    });
  }

  /** Otherwise a liveness probe or systemd would end the node before it has the state, and it would start sealed. */
  #listenWhileFetching(): void {
    if (this.#closing !== undefined) return;
    const { logger, waiting, metrics, clock } = this.#parts;
    metrics.condition(DATA_DAMAGED, clock).raise();
    const health = { initialized: true, sealed: this.#keptRootKey === undefined, data_damaged: true } as const;
    waiting.open({ reason: FETCHING_STATE, health }).catch((thrown: unknown) => {
      logger.warn("this node cannot listen while it fetches the state", { error: asError(thrown) });
    });
  }

  /** Throws if a worker cannot start, unless the threads must restart anyway. */
  async #startWorkers(): Promise<void> {
    await this.#parts.waiting.close();
    this.#parts.metrics.condition(DATA_DAMAGED, this.#parts.clock).clear();
    if (this.#closing !== undefined || this.#isFull) return;
    this.#generation++;
    const starts = Array.from({ length: this.#settings.workers }, (_, index) => this.#startWorker(index));
    const failure = (await Promise.allSettled(starts)).find((start) => start.status === "rejected");
    if (failure === undefined) return;
    if (isNoRoom(failure.reason)) this.#fail(asError(failure.reason));
    if (!this.#isFull) await this.#askForDamage();
    if (!this.#isHealing || this.#failed) throw failure.reason;
  }

  /** A worker can notice the replica's end before this thread does. Resolves when the replica has reported any damage. */
  #askForDamage(): Promise<void> {
    const replica = this.#replica;
    if (replica === undefined || this.#failed || this.#closing !== undefined) return Promise.resolve();
    return new Promise((resolve) => {
      replica.on("message", ({ type }: FromReplicaThread) => {
        if (type === "damaged" || type === "nothing-to-heal") resolve();
      });
      replica.once("exit", () => resolve());
      replica.postMessage({ type: "report-damage" } satisfies ToReplicaThread);
    });
  }

  #startWorker(index: number): Promise<void> {
    const { port1, port2 } = new MessageChannel();
    const data: WorkerThreadData = {
      settings: withCertificates(this.#settings, this.#parts.certificates()),
      keysBuffer: this.#keys.buffer,
      logBuffer: this.#parts.logBuffer,
      turnoverBuffer: this.#turnover.buffer,
      bodyCounts: this.#bodyCounts,
      bodyTokenCounts: this.#bodyTokenCounts,
      bodySlot: index + (this.#generation % 2) * this.#settings.workers,
      replicaPort: port1,
      index,
      keptRootKey: index === 0 ? this.#keptRootKey : undefined,
    };
    const thread = this.#spawn("worker-thread", data, [port1]);
    this.#replica?.postMessage({ type: "attach", port: port2 } satisfies ToReplicaThread, [port2]);
    const worker: RunningWorker = { thread, index, ending: false, isReady: false };
    this.#workers.add(worker);
    return new Promise((resolve, reject) => {
      let startFailure: string | undefined;
      thread.on("message", (message: FromWorkerThread) => {
        if (message.type === "ready") {
          worker.isReady = true;
          // From now on an operator can seal the node, which a later restart must not undo.
          this.#dropRootKey();
          resolve();
        } else if (message.type !== "fatal") this.#fromWorker(worker, message);
        else if (!worker.isReady) {
          startFailure ??= message.message;
          void thread.terminate();
        } else if (!this.#isHealing) this.#fail(new ThreadFailedError(message.message));
      });
      thread.on("exit", () => {
        this.#workers.delete(worker);
        const error = new ThreadFailedError(startFailure ?? `worker ${index} has stopped`);
        if (!worker.isReady) reject(error);
        else if (!worker.ending) this.#fail(error);
      });
    });
  }

  #fromWorker(worker: RunningWorker, message: Exclude<FromWorkerThread, { type: "ready" | "fatal" }>): void {
    switch (message.type) {
      case "certified":
        this.#replica?.postMessage({ type: "certified" } satisfies ToReplicaThread);
        return;
      case "https-certificate":
        this.#parts.onHttpsCertificate();
        return;
      case "restart-workers":
        // One at a time: if two workers seal the node at once, each waits for the workers that the other started.
        this.#restarting = this.#restarting
          .then(() => this.#restartWorkers(worker))
          .catch((error: unknown) => this.#fail(asError(error)));
        return;
      case "metrics":
        this.#metrics.receive(message.id, message.snapshot);
        return;
      case "all-metrics":
        void this.#collectMetrics().then((snapshots) =>
          worker.thread.postMessage({ type: "all-metrics", id: message.id, snapshots } satisfies ToWorkerThread),
        );
        return;
      case "reload":
        void this.#parts
          .reload(message.subsystem)
          .then((succeeded) =>
            worker.thread.postMessage({ type: "reloaded", id: message.id, succeeded } satisfies ToWorkerThread),
          );
        return;
      case "closed":
        void worker.thread.terminate();
        return;
    }
  }

  /**
   * The new workers listen before the old ones end, so that the node always answers; the old ones have no keys any
   * more. The requesting worker ends last, and has time to send the response to the seal request.
   */
  async #restartWorkers(asking: RunningWorker): Promise<void> {
    if (this.#closing !== undefined) return;
    const old = [...this.#workers];
    const shared = this.#settings.sharesPorts;
    if (!shared) await this.#endWorkers(old, SEALING_GRACE_MS);
    if (this.#closing === undefined) await this.#startWorkers();
    if (shared) {
      const [others, last] = [old.filter((worker) => worker !== asking), old.filter((worker) => worker === asking)];
      await this.#endWorkers(others, SEALING_GRACE_MS);
      await this.#endWorkers(last, SEALING_GRACE_MS);
    }
    this.#turnover.end();
  }

  async #endWorkers(ending: readonly RunningWorker[], graceMs: number, { isStop } = { isStop: false }): Promise<void> {
    const exits = ending.map((worker) => {
      worker.ending = true;
      worker.thread.postMessage({ type: "close", graceMs, isStop } satisfies ToWorkerThread);
      return this.#exitOf(worker.thread, graceMs + CLOSE_TIMEOUT_MS);
    });
    await Promise.all(exits.filter((_, i) => ending[i]?.index !== 0));
    for (const { index, thread } of ending)
      if (index === 0) thread.postMessage({ type: "others-ended" } satisfies ToWorkerThread);
    await Promise.all(exits);
  }

  /** Waits for a thread to end, and terminates it after the timeout. */
  async #exitOf(thread: Worker, timeoutMs: number): Promise<void> {
    const exited = new Promise<void>((resolve) => thread.once("exit", () => resolve()));
    const cancel = this.#parts.timers.after(timeoutMs, () => void thread.terminate());
    await exited;
    cancel();
  }

  async #collectMetrics(): Promise<readonly MetricsSnapshot[]> {
    const workers = [...this.#workers].map(({ thread }) => thread);
    const threads = [...workers, this.#replica].filter((thread) => thread !== undefined);
    const asked = threads.map((thread) => this.#metrics.ask(thread));
    const all = [...threads, ...(this.#wal === undefined ? [] : [this.#wal])];
    const { metrics, certificates, clock } = this.#parts;
    const own = [
      certificateMetrics(withCertificates(this.#settings, certificates()), clock.wallMs()),
      metrics.snapshot(),
      { families: [], conditions: [restartCondition()] },
    ];
    return [...(await Promise.all([...asked, processMetrics(all)])), ...own];
  }

  #spawn(name: ThreadName, workerData: unknown, transferList: readonly MessagePort[]): Worker {
    const thread = this.#parts.startThread(name, workerData, {
      transferList,
      isMemoryShort: this.#settings.isMemoryShort,
    });
    thread.on("error", (error) => this.#threadFailed(thread, asError(error)));
    return thread;
  }

  /** Damage can surface in any of a worker's timers, and ends that worker. So can the closing of its table. */
  #threadFailed(thread: Worker, error: Error): void {
    const worker = [...this.#workers].find((each) => each.thread === thread);
    if (worker === undefined) {
      this.#fail(error);
      return;
    }
    const isReplaced = worker.ending || this.#isHealing;
    // The error decides what happens, not the end of the thread that follows it.
    worker.ending = true;
    if ("code" in error && error.code === "table_read_failed") this.#heal();
    else if (isReplaced) this.#parts.logger.warn("a worker has failed while it was ending", { error });
    else this.#fail(error);
  }

  #fail(error: Error): void {
    if (this.#failed || this.#closing !== undefined) return;
    if (!isNoRoom(error)) {
      this.#failed = true;
      this.#parts.onFatal(error);
      return;
    }
    this.#isFull = true;
    this.#heal();
    // A worker that is starting would wait for the replica for ever.
    for (const { thread, isReady } of this.#workers) if (!isReady) void thread.terminate();
  }

  async #stopThreads(): Promise<void> {
    await this.#endWorkers([...this.#workers], WORKER_GRACE_MS, { isStop: true });
    const replica = this.#replica;
    if (replica !== undefined && !this.#failed && !this.#isFull) {
      const closed = Promise.withResolvers<void>();
      replica.on("message", (message: FromReplicaThread) => {
        if (message.type === "closed" || message.type === "fatal") closed.resolve();
      });
      replica.once("exit", () => closed.resolve());
      const cancel = this.#parts.timers.after(HAND_OVER_MS + CLOSE_TIMEOUT_MS, closed.resolve);
      replica.postMessage({ type: "close", handOverMs: HAND_OVER_MS } satisfies ToReplicaThread);
      await closed.promise;
      cancel();
    }
    this.#keys.wipe();
    await replica?.terminate();
    this.#replica = undefined;
    await this.#wal?.terminate();
  }
}
