/**
 * Does due jobs, and moves each to its next time. Nothing is claimed: a job stays due until its run has ended, so the next
 * leader repeats an interrupted one. A job that has failed, or was interrupted twice, moves back with a growing, capped
 * pause and is never dropped.
 */
import { isLocalJob, type JobPlan, jobAt, type NamedJob } from "@strongroom/logical";
import { asError, equalBytes, type Logger, present, StrongroomError, type Timers } from "@strongroom/runtime";
import { LeadershipLostError, mapKey, type Transaction, type TransactionPacer } from "@strongroom/storage";
import { PARKED_MS } from "../background/due-index.ts";
import { isTestCopy } from "../background/hold.ts";
import type { Lane } from "../background/lanes.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { enterNamespace, ownerId } from "../common/namespace.ts";
import { DUE_JOBS, isBackfill, type JobId, mountOfJob } from "./job-keys.ts";
import type { JobMetrics } from "./job-metrics.ts";
import { type CoreJobKind, type JobOwner, type JobOwners, jobsOf, type MountRef } from "./job-owner.ts";
import { dueMsOf, type JobPlanner, pathOf, planOrRun, stateOf } from "./job-planner.ts";
import type { JobRows, JobState } from "./job-rows.ts";
import type { Unfinished } from "./unfinished-runs.ts";

const LIMIT_MS = 60_000;
/** The wait after the limit. A run that ignores its signal would otherwise keep its pass from ever ending. */
const ABANDON_MS = 60_000;
const FIRST_PAUSE_MS = 5_000;
const LONGEST_PAUSE_MS = 60_000;
/** A job that has succeeded and is still due waits this long. */
const REST_MS = 1_000;
/** A job that would change another system looks this often whether the rehearsal of a move has ended. */
const REHEARSAL_MS = 10_000;
const JOBS_AT_A_TIME = 4;
const JOBS_PER_COMMAND = 128;

export interface DueJob {
  readonly id: JobId;
  /** Its entry in the index of due jobs. */
  readonly key: Uint8Array;
}

export interface JobRunnerParts {
  readonly rows: JobRows;
  readonly planner: JobPlanner;
  readonly owners: JobOwners;
  readonly metrics: JobMetrics;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Returns a new pacer on the account of the mount. */
  readonly pacerOf: (mount: MountRef, signal: AbortSignal) => TransactionPacer;
}

interface FoundJob {
  readonly id: JobId;
  readonly owner: JobOwner;
  readonly state: JobState;
  /** Undefined for a backfill. */
  readonly job: NamedJob<CoreJobKind> | undefined;
}

interface BegunJob extends FoundJob {
  readonly plan: JobPlan;
  /** Set if the job does not run now, because its last runs ended with their leaders. */
  readonly pause?: Unfinished | undefined;
}

export class JobRunner {
  readonly #parts: JobRunnerParts;
  readonly #longRuns = new Set<BegunJob>();

  constructor(parts: JobRunnerParts) {
    this.#parts = parts;
  }

  /**
   * Jobs that have failed take turns in a lane beside that of their connection, so they hold up no others. Those that need
   * only storage share commands.
   */
  laneOf(tx: Transaction, due: DueJob, nowMs: number): Lane {
    const mount = mountOfJob(due.id);
    const lane = (name: string, width: number, batchSize = 1): Lane => {
      const tenant = ownerId(mount);
      return { name: `${tenant}/${mount.uuid}/${name}`, tenant, width, batchSize };
    };
    try {
      const found = this.#find(tx, due.id);
      if (typeof found === "string" || found.job === undefined || "apply" in found.job.kind) {
        return lane("storage", 1, JOBS_PER_COMMAND);
      }
      const name = planOrRun(found.owner.view(tx), found.job, nowMs)?.lane ?? "";
      return found.state.failures > 0 ? lane(`failed/${name}`, 1) : lane(`due/${name}`, JOBS_AT_A_TIME);
    } catch {
      // The job's rows are damaged. Its run finds that out and reports it.
      return lane(`damaged/${mapKey(due.id)}`, 1);
    }
  }

  /** Resolves when each job of a lane's batch is done or has moved. Throws the errors of `LeaderStore.write`. */
  async run(leader: LeaderStore, jobs: readonly DueJob[]): Promise<void> {
    const pacer = this.#parts.pacerOf(mountOfJob(present(jobs[0], "a batch has a job").id), leader.signal);
    const store = leader.pacedBy(() => pacer);
    try {
      const begun = await store.write(async (tx) => {
        const running: (BegunJob | undefined)[] = [];
        for (const due of jobs) {
          await pacer.step();
          running.push(this.#begin(tx, due, store.nowMs()));
        }
        return running.filter((each) => each !== undefined);
      });
      for (const each of begun) await this.#perform(store.in(each.owner.namespace), pacer, each);
    } catch (thrown) {
      if (thrown instanceof LeadershipLostError || !store.isCurrent()) throw thrown;
      for (const due of jobs) await (jobs.length > 1 ? this.run(store, [due]) : this.#fail(store, due, thrown));
    }
  }

  /** True while a job runs whose kind may need more than a minute, such as a backup. */
  runsLong(id: JobId): boolean {
    return [...this.#longRuns].some((begun) => equalBytes(begun.id, id));
  }

  #find(tx: Transaction, id: JobId): FoundJob | "gone" | "waits" | "trashed" {
    const { rows, owners } = this.#parts;
    const state = rows.get(tx, id);
    if (state === undefined) return "gone";
    const path = (): string => rows.pathOf(tx, id);
    const owner = owners.find(tx, mountOfJob(id), isBackfill(id) ? undefined : path);
    if (typeof owner === "string") return owner;
    enterNamespace(tx, owner.namespace);
    if (isBackfill(id)) return owner.kinds.length === 0 ? "gone" : { id, owner, state, job: undefined };
    const job = jobAt(owner.kinds, path());
    if (job === undefined || (isTestCopy(tx) && !isLocalJob(owner.view(tx), job))) return "gone";
    return { id, owner, state, job };
  }

  /** Does all that one transaction can do for a job. Returns the job if it needs a run. */
  #begin(tx: Transaction, due: DueJob, nowMs: number): BegunJob | undefined {
    const { rows } = this.#parts;
    const state = rows.get(tx, due.id);
    // The job has moved since this node found it. An entry that still exists would be found again and again.
    if (state === undefined || state.dueMs > nowMs) {
      const isCurrent = state !== undefined && equalBytes(due.key, DUE_JOBS.key(state.dueMs, due.id));
      if (!isCurrent && tx.get(due.key) !== undefined) tx.delete(due.key);
      return undefined;
    }
    const found = this.#find(tx, due.id);
    if (found === "gone") rows.remove(tx, due.id);
    if (found === "waits" || found === "trashed") rows.put(tx, due.id, { ...state, dueMs: PARKED_MS });
    if (typeof found === "string") return undefined;
    const { id, owner, job } = found;
    if (job === undefined) return { ...found, plan: { dueMs: 0 } };
    const { kind, name } = job;
    const plan = kind.plan(owner.view(tx), name, nowMs);
    if (plan === undefined || dueMsOf(plan, state) > nowMs) {
      const notBeforeMs = plan === undefined ? 0 : dueMsOf(plan, state);
      this.#move(tx, { id, owner, job }, nowMs, () => ({ failures: state.failures, notBeforeMs }));
      return undefined;
    }
    if ("run" in kind && !kind.onlyReads && owner.isRehearsed?.(tx) && !isLocalJob(owner.view(tx), job)) {
      this.#move(tx, { id, owner, job }, nowMs, () => ({
        failures: state.failures,
        notBeforeMs: nowMs + REHEARSAL_MS,
      }));
      return undefined;
    }
    if ("run" in kind) {
      const pause = rows.unfinished.begin(tx, id, nowMs);
      if (pause === undefined) return { ...found, plan };
      const failures = Math.max(1, state.failures);
      this.#move(tx, { id, owner, job }, nowMs, () => ({ failures, notBeforeMs: pause.pausedUntilMs }));
      return { ...found, plan, pause };
    }
    kind.apply(owner.view(tx), name);
    this.#move(tx, { id, owner, job }, nowMs, () => ({ failures: 0, notBeforeMs: nowMs + REST_MS }));
    return undefined;
  }

  async #perform(store: LeaderStore, pacer: TransactionPacer, begun: BegunJob): Promise<void> {
    const { rows, timers, metrics, logger } = this.#parts;
    const { id, job, owner, pause } = begun;
    if (job === undefined || !("run" in job.kind)) return this.#backfill(store, begun);
    if (pause !== undefined) {
      const until = new Date(pause.pausedUntilMs).toISOString();
      const fields = { mount: owner.namespace.path + owner.path, job: pathOf(job), runs: pause.runs, until };
      return logger.warn("a scheduled job is paused, because its last runs ended with their leaders", fields);
    }
    const { kind, name } = job;
    metrics.runs.add();
    const { limitMs = LIMIT_MS } = kind;
    if (limitMs > LIMIT_MS) this.#longRuns.add(begun);
    const result = await withLimit(timers, limitMs, (limit) =>
      kind.run({ store, pacer, signal: AbortSignal.any([store.signal, limit]) }, name),
    ).finally(() => this.#longRuns.delete(begun));
    const againMs = typeof result === "number" ? result : 0;
    await store.write((tx) => {
      rows.unfinished.end(tx, id);
      const found = this.#find(tx, id);
      if (typeof found === "string") return;
      const nowMs = store.nowMs();
      this.#move(tx, { ...found, job }, nowMs, ({ dueMs }) => ({
        failures: 0,
        notBeforeMs: Math.max(nowMs + REST_MS, dueMs === begun.plan.dueMs ? againMs : 0),
      }));
    });
  }

  /** Plans the next page of the owner's rows. */
  async #backfill(store: LeaderStore, { id, owner, state }: BegunJob): Promise<void> {
    const { rows, planner } = this.#parts;
    const { jobs, next } = await store.read((tx) => jobsOf(owner.view(tx), owner.kinds, state.cursor));
    await store.write(async (tx) => {
      if (rows.get(tx, id) === undefined) return;
      const view = owner.view(tx);
      for (const job of jobs) {
        planner.plan({ tx, scope: owner.scope, view }, job);
        await tx.pacer.step();
      }
      if (next === undefined) rows.remove(tx, id);
      else rows.put(tx, id, { dueMs: Math.floor(store.nowMs()), plannedMs: 0, failures: 0, cursor: next });
    });
  }

  async #fail(store: LeaderStore, due: DueJob, thrown: unknown): Promise<void> {
    const { rows, metrics, logger } = this.#parts;
    const fields = await store.write((tx) => {
      const nowMs = store.nowMs();
      rows.unfinished.end(tx, due.id);
      const found = this.#find(tx, due.id);
      // A job that has lost its mount or its key is still due, and the next search removes or parks it.
      if (typeof found === "string") return undefined;
      const { id, owner, state, job } = found;
      const failures = state.failures + 1;
      const notBeforeMs = nowMs + Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (failures - 1));
      if (job === undefined) rows.put(tx, id, { ...state, dueMs: notBeforeMs, failures });
      else this.#move(tx, { id, owner, job }, nowMs, () => ({ failures, notBeforeMs }));
      return { mount: owner.namespace.path + owner.path, job: job === undefined ? "backfill" : pathOf(job), failures };
    });
    if (fields === undefined) return;
    metrics.failures.add();
    logger.warn("a scheduled job failed; retrying", { ...fields, error: asError(thrown) });
  }

  /** Plans a job again, and stores it with the failures and the pause that `outcome` gives for the new plan. */
  #move(
    tx: Transaction,
    { id, owner, job }: Pick<FoundJob, "id" | "owner"> & { readonly job: NamedJob<CoreJobKind> },
    nowMs: number,
    outcome: (plan: JobPlan) => Parameters<typeof stateOf>[2],
  ): void {
    const { rows } = this.#parts;
    const plan = planOrRun(owner.view(tx), job, nowMs);
    if (plan === undefined) rows.remove(tx, id);
    else rows.put(tx, id, stateOf(plan, nowMs, outcome(plan)), pathOf(job));
  }
}

async function withLimit(
  timers: Timers,
  limitMs: number,
  run: (limit: AbortSignal) => Promise<unknown>,
): Promise<unknown> {
  const limit = new AbortController();
  const abandoned = Promise.withResolvers<never>();
  const cancels = [
    timers.after(limitMs, () => limit.abort()),
    timers.after(limitMs + ABANDON_MS, () => abandoned.reject(new JobAbandonedError(limitMs + ABANDON_MS))),
  ];
  try {
    return await Promise.race([run(limit.signal), abandoned.promise]);
  } finally {
    for (const cancel of cancels) cancel();
  }
}

class JobAbandonedError extends StrongroomError {
  readonly code = "job_abandoned";

  constructor(waitedMs: number) {
    super(`the job did not end within ${waitedMs / 1000} seconds`);
  }
}
