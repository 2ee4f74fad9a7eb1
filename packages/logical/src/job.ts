/**
 * Work that an engine does without a request, such as rotating a password. A job belongs to a row, and its time follows
 * from that row. The core plans it again in every transaction that writes or deletes the row, so an engine cannot forget
 * to schedule or cancel it. A job for rows that had none needs a migration (ADR 24).
 */
import type { Metrics, Verdict } from "@strongroom/runtime";
import type { JobMemory } from "./budgets.ts";
import type { EngineTransactions } from "./effect.ts";
import type { JobSubject } from "./expiring.ts";
import type { HeldLease } from "./grant.ts";
import type { DelegatedWork } from "./standing.ts";
import type { LogicalStorage, RowReader } from "./storage.ts";

export interface JobPlan {
  /** The log time from which the job may run. A time in the past means at once. */
  readonly dueMs: number;
  /**
   * Names the outside connection that the job uses, within its mount. A lane that hangs delays no other lane. Jobs without
   * a lane share that of their mount.
   */
  readonly lane?: string;
}

/** Says which rows have jobs, and when. */
export interface JobRule {
  /**
   * A folder such as `static-roles/`: each row below it, at any depth, may have a job that is named by the rest of its path.
   * Or one path, whose job has the name "" and needs no row there. The kinds of a backend do not overlap.
   */
  readonly rows: string;
  /** Returns true for the other rows that the plan of a single job depends on. */
  dependsOn?(path: string): boolean;
  /**
   * The next run of a row's job, or undefined if it needs none, as after the row's deletion. It runs right after each
   * `put` and `delete` of the row and before and after the job, so it must be cheap.
   */
  plan(storage: RowReader, name: string, nowMs: number): JobPlan | undefined;
  /** Describes the row of a rotation or a due date for `sys/expiring`. Undefined leaves it out. */
  subject?(storage: RowReader, name: string, nowMs: number): JobSubject | undefined;
  /** Says what an operator must do about the row after a restore. The status of the hold lists it while the job is due within a day. */
  restoreTask?(storage: RowReader, name: string, restore: RestoreState): RestoreTask | undefined;
}

interface RestoreState {
  /** The mount's path, with that of its namespace. */
  readonly mountPath: string;
  /** Undefined during the hold. */
  readonly releasedMs: number | undefined;
}

interface RestoreTask {
  readonly kind: string;
  /** The path below the mount. */
  readonly path: string;
  readonly remedy: string;
}

export interface JobContext extends EngineTransactions, DelegatedWork {
  readonly metrics: Pick<Metrics, "counter">;
  readonly memory: JobMemory;
  /** The log time at which the hold of the last restore was released. Older rows may not know what the old cluster did last. */
  readonly releasedMs?: number | undefined;
  /** True if `test` holds for a lease of the mount, in any state. It may read all of them. */
  someLease(test: (lease: HeldLease) => boolean): Promise<boolean>;
  /** Answers whether all holders of a secret have its current version, as `sys/consumers` does. Absent where no core runs. */
  consumerVerdict?(name: string): Promise<Verdict>;
}

interface RunningJob<Context> extends JobRule {
  /** The time after which `signal` is aborted, for a job that may need more than a minute. */
  readonly limitMs?: number;
  /**
   * Set if the job reaches no system that a test copy shares with its original, such as a database or a webhook. A function
   * decides for each row. A test copy runs only these jobs, and those that need only storage.
   */
  readonly isLocal?: true | ((storage: RowReader, name: string) => boolean);
  /** Set if the job changes nothing in the systems that it calls. The other jobs without `isLocal` wait during the rehearsal of a move. */
  readonly onlyReads?: true;
  /**
   * Does the job on the leader, and writes the row so that `plan` gives a later time. If the plan stays the same, the
   * result is the log time of the next run. A few jobs of a lane run at once. `signal` is aborted after a minute. A request
   * or an earlier run may have done the work, so a transaction that begins it checks the row again. A job that throws
   * is logged and runs again after a growing pause.
   */
  run(context: Context, name: string): Promise<number | undefined> | Promise<void>;
}

interface StorageJob extends JobRule {
  /** Does a job that needs only storage, such as deleting an expired row, in a transaction that it shares with others. */
  apply(storage: LogicalStorage, name: string): void;
}

export type JobKind<Context = JobContext> = RunningJob<Context> | StorageJob;

export interface NamedJob<Kind> {
  readonly kind: Kind;
  readonly name: string;
}

/** The job that the row at `path` may have. */
export function jobAt<Kind extends JobRule>(kinds: readonly Kind[], path: string): NamedJob<Kind> | undefined {
  const kind = kinds.find(({ rows }) => (rows.endsWith("/") ? path.startsWith(rows) : path === rows));
  return kind && { kind, name: path.slice(kind.rows.length) };
}

/** True if a test copy may do the job. */
export function isLocalJob<Context>(storage: RowReader, { kind, name }: NamedJob<JobKind<Context>>): boolean {
  if ("apply" in kind) return true;
  return typeof kind.isLocal === "function" ? kind.isLocal(storage, name) : kind.isLocal === true;
}

/** The jobs whose plans may change with the row at `path`. */
export function jobsAffectedBy<Kind extends JobRule>(kinds: readonly Kind[], path: string): readonly NamedJob<Kind>[] {
  const own = jobAt(kinds, path);
  const others = kinds.filter((kind) => kind.dependsOn?.(path) === true).map((kind) => ({ kind, name: "" }));
  return own === undefined ? others : [own, ...others];
}

/** The jobs that delete the rows of a folder, each at the time that `expiresMs` gives for it. */
export function expiringRows(folder: string, expiresMs: (name: string, row: Uint8Array) => number): StorageJob {
  return {
    rows: folder,
    plan(storage, name) {
      const row = storage.get(folder + name);
      return row && { dueMs: expiresMs(name, row) };
    },
    apply: (storage, name) => storage.delete(folder + name),
  };
}
