/**
 * Runs background work in one worker of the leader's node: sweeps, expiry, revocation. A task runs at intervals and
 * when a change that it waits for is applied. It finds its work in the replicated state, so the next leader continues
 * where the last one stopped, and its commits are bound to the Raft term. Nothing is kept in memory that a failover
 * could lose.
 */
import type { Barrier } from "@strongroom/barrier";
import { assert, type Cancel, type Logger, type Metrics, PeriodicDuty } from "@strongroom/runtime";
import { type Invalidation, LeadershipLostError, type ReplicatedStore } from "@strongroom/storage";
import type { Budgets } from "../budgets/budgets.ts";
import { UPKEEP } from "../budgets/turns.ts";
import { type TaskMetrics, taskMetrics } from "./background-metrics.ts";
import { LeaderStore } from "./leader-store.ts";

const TAKEOVER_CHECK_MS = 1_000;

export interface BackgroundTask {
  /** Stable: used in metrics labels and in the log. */
  readonly name: string;
  /** Interval for finding work that no change announces. */
  readonly everyMs: number;
  /** True if an applied change is a reason to run at once. Called for every entry, so it must be cheap. */
  readonly wakesOn?: (event: Invalidation) => boolean;
  /** One pass; passes of a task never overlap. Ends soon after `store.signal` is aborted. Errors are logged. */
  run(store: LeaderStore): Promise<void>;
  /** Called instead of `run` on a node that does not lead or is sealed. */
  standBy?(): void;
  /** Ends what the task runs between its passes. Called when the core closes, which is after the last pass. */
  close?(): void;
}

export interface BackgroundWorkParts {
  readonly store: ReplicatedStore;
  readonly barrier: Pick<Barrier, "sealed">;
  readonly budgets: Pick<Budgets, "pacer">;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export class BackgroundWork {
  readonly #parts: BackgroundWorkParts;
  readonly #duties = new Map<string, TaskDuty>();
  #unsubscribe: Cancel = () => {};
  #stopChecking: Cancel = () => {};
  /** The Raft term in which this node was last seen to lead while unsealed; 0 if it did not. */
  #workingTerm = 0;
  #started = false;

  constructor(parts: BackgroundWorkParts) {
    this.#parts = parts;
  }

  /** Call it before `start`. */
  register(task: BackgroundTask): void {
    assert(!this.#started && !this.#duties.has(task.name), `the background task ${task.name} is registered once`);
    this.#duties.set(task.name, new TaskDuty(task, this.#parts));
  }

  /** Call it in one worker of each node; before each pass it checks whether this node leads. Idempotent. */
  start(): void {
    if (this.#started) return;
    this.#started = true;
    for (const duty of this.#duties.values()) duty.start();
    this.#workingTerm = this.#currentTerm();
    this.#stopChecking = this.#parts.store.timers.every(TAKEOVER_CHECK_MS, () => this.#takeOver());
    this.#unsubscribe = this.#parts.store.onInvalidation((event) => {
      for (const duty of this.#duties.values()) if (duty.task.wakesOn?.(event) === true) void duty.look();
    });
  }

  /** Resolves after a complete pass that started after this call, if this node leads and is unsealed. Never rejects. */
  run(name: string): Promise<void> {
    const duty = this.#duties.get(name);
    assert(duty !== undefined, `${name} is a background task`);
    return duty.look();
  }

  /** Starts no further passes, aborts the running ones and waits for them. Idempotent. */
  async close(): Promise<void> {
    this.#started = true;
    this.#unsubscribe();
    this.#stopChecking();
    await Promise.all([...this.#duties.values()].map((duty) => duty.close()));
  }

  /** Ends what the tasks run between their passes. */
  closeTasks(): void {
    for (const { task } of this.#duties.values()) task.close?.();
  }

  /** A new leader has ignored the changes that its tasks wait for, so it does not wait for their intervals. */
  #takeOver(): void {
    const before = this.#workingTerm;
    this.#workingTerm = this.#currentTerm();
    if (this.#workingTerm === before || this.#workingTerm === 0) return;
    for (const duty of this.#duties.values()) if (duty.task.wakesOn !== undefined) void duty.look();
  }

  #currentTerm(): number {
    const { store, barrier } = this.#parts;
    return store.isLeaderNode() && !barrier.sealed ? store.raftTerm() : 0;
  }
}

class TaskDuty extends PeriodicDuty {
  readonly task: BackgroundTask;
  readonly #parts: BackgroundWorkParts;
  readonly #metrics: TaskMetrics;

  constructor(task: BackgroundTask, parts: BackgroundWorkParts) {
    super({ intervalMs: task.everyMs, timers: parts.store.timers });
    this.task = task;
    this.#parts = parts;
    this.#metrics = taskMetrics(parts.metrics, task.name);
  }

  protected override async pass(): Promise<void> {
    const { store, barrier, budgets } = this.#parts;
    if (!store.isLeaderNode() || barrier.sealed) {
      this.task.standBy?.();
      return;
    }
    const startMs = store.clock.monotonicMs();
    try {
      const { signal } = this;
      await this.task.run(new LeaderStore(store, signal).pacedBy(() => budgets.pacer(UPKEEP, { signal })));
    } finally {
      this.#metrics.durations.observe(store.clock.monotonicMs() - startMs);
    }
  }

  protected override failed(error: Error): void {
    // Another node leads and continues the work, or no node can: neither is worth a log line.
    if (error instanceof LeadershipLostError || this.#parts.barrier.sealed) return;
    this.#metrics.failures.add();
    this.#parts.logger.warn("background work failed; retrying", { task: this.task.name, error });
  }
}
