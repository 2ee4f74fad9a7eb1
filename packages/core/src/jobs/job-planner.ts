/** Keeps each job at the time that its row asks for, in the transaction that changes the row. */
import type { BarrierView, Scope } from "@strongroom/barrier";
import { type JobPlan, type JobRule, jobsAffectedBy, type NamedJob } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { type JobId, jobIdOf } from "./job-keys.ts";
import type { JobRows, JobState } from "./job-rows.ts";

/** A job whose plan is further away has been done by other means, and its failures no longer count. */
const SETTLED_MS = 120_000;

/** The rows of a mount in one transaction. */
export interface OwnerRows {
  readonly tx: Transaction;
  readonly scope: Scope;
  readonly view: BarrierView;
}

export class JobPlanner {
  readonly #rows: JobRows;
  readonly #nowMs: () => number;

  /** `nowMs` gives the log time. */
  constructor(rows: JobRows, nowMs: () => number) {
    this.#rows = rows;
    this.#nowMs = nowMs;
  }

  /** The `onWrite` of a view whose rows have jobs of these kinds. */
  watcher(tx: Transaction, scope: Scope, kinds: readonly JobRule[]): (view: BarrierView, path: string) => void {
    return (view, path) => {
      for (const job of jobsAffectedBy(kinds, path)) this.plan({ tx, scope, view }, job);
    };
  }

  plan(owner: OwnerRows, job: NamedJob<JobRule>): void {
    const { tx } = owner;
    const id = idOf(owner, job);
    const nowMs = this.#nowMs();
    const plan = planOrRun(owner.view, job, nowMs);
    const before = this.#rows.get(tx, id);
    if (plan === undefined) this.#rows.remove(tx, id);
    else if (plan.dueMs !== before?.plannedMs) {
      this.#rows.put(tx, id, stateOf(plan, nowMs, { failures: before?.failures ?? 0 }), pathOf(job));
    }
  }
}

function idOf({ scope, view }: OwnerRows, job: NamedJob<JobRule>): JobId {
  return jobIdOf(scope, view.storageKey(pathOf(job)));
}

export function pathOf({ kind, name }: NamedJob<JobRule>): string {
  return kind.rows + name;
}

/** A job whose plan throws is due at once: it then fails on the leader, where that is logged and counted. */
export function planOrRun(view: BarrierView, { kind, name }: NamedJob<JobRule>, nowMs: number): JobPlan | undefined {
  try {
    return kind.plan(view, name, nowMs);
  } catch {
    return { dueMs: 0 };
  }
}

/** The time of a job's next run: that of its plan, unless its last run has put it off. */
export function dueMsOf({ dueMs }: JobPlan, state: JobState | undefined): number {
  const isPutOff = state !== undefined && (state.failures > 0 || state.plannedMs === dueMs);
  return isPutOff ? Math.max(state.dueMs, dueMs) : dueMs;
}

export function stateOf(
  { dueMs }: JobPlan,
  nowMs: number,
  { failures, notBeforeMs = 0 }: { readonly failures: number; readonly notBeforeMs?: number },
): JobState {
  return {
    dueMs: Math.max(dueMs, notBeforeMs, Math.floor(nowMs)),
    plannedMs: dueMs,
    failures: dueMs > nowMs + SETTLED_MS ? 0 : failures,
  };
}
