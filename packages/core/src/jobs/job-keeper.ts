/** Makes parked jobs due again when this node can do them, and counts the jobs that are overdue. */
import { flatMapPaced } from "@strongroom/logical";
import type { KeyRange, Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { PARKED_MS } from "../background/due-index.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { rangePages } from "../common/pages.ts";
import { DUE_JOBS, FAILING_JOBS, failingKey, idInJobKey, type JobId, mountOfJob, UNFINISHED_JOBS } from "./job-keys.ts";
import type { JobRunner, JobRunnerParts } from "./job-runner.ts";

const LATE_MS = 60_000;
const COUNT_EVERY_MS = 10_000;
const JOBS_PER_PAGE = 256;
/** A larger number of late jobs tells an operator nothing more. */
const MOST_LATE = 10_000;
const MANY = 100_000;

export interface JobKeeperParts extends Pick<JobRunnerParts, "rows" | "owners" | "metrics"> {
  readonly runner: Pick<JobRunner, "runsLong">;
}

export class JobKeeper implements BackgroundTask {
  readonly name = "job-keeper";
  readonly everyMs = 2_000;
  readonly #parts: JobKeeperParts;
  #countAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: JobKeeperParts) {
    this.#parts = parts;
  }

  async run(store: LeaderStore): Promise<void> {
    const { owners, metrics } = this.#parts;
    for await (const { first, range } of DUE_JOBS.parkedByOwner(store)) {
      const mount = mountOfJob(DUE_JOBS.idOf(first.key));
      const owner = await store.readLocally((tx) => owners.find(tx, mount));
      if (owner !== "waits" && owner !== "trashed") await this.#unpark(store, range);
    }
    if (store.monotonicMs() < this.#countAtMs) return;
    this.#countAtMs = store.monotonicMs() + COUNT_EVERY_MS;
    metrics.overdue.set((await store.countLocal(FAILING_JOBS, MANY)) + (await this.#countLate(store)));
    metrics.parked.set(await store.countLocal(DUE_JOBS.parked, MANY));
    metrics.interrupted.set(await this.#countInterrupted(store));
  }

  standBy(): void {
    const { metrics } = this.#parts;
    metrics.overdue.set(0);
    metrics.parked.set(0);
    metrics.interrupted.set(0);
  }

  /** Leaves out jobs whose work was done by other means, since they no longer count as failing. */
  async #countInterrupted(store: LeaderStore): Promise<number> {
    const { unfinished } = this.#parts.rows;
    const ids = (await store.localRows(UNFINISHED_JOBS, MOST_LATE)).map(({ key }) => idInJobKey(key));
    return countOf(store, ids, (tx, id) => tx.peek(failingKey(id)) !== undefined && unfinished.hasPaused(tx, id));
  }

  /** Leaves out failing jobs, and long ones that are running. */
  async #countLate(store: LeaderStore): Promise<number> {
    const late = await store.localRows(DUE_JOBS.until(store.nowMs() - LATE_MS), MOST_LATE);
    const ids = late.map(({ key }) => DUE_JOBS.idOf(key)).filter((id) => !this.#parts.runner.runsLong(id));
    return countOf(store, ids, (tx, id) => tx.peek(failingKey(id)) === undefined);
  }

  async #unpark(store: LeaderStore, range: KeyRange): Promise<void> {
    const { rows } = this.#parts;
    for await (const page of rangePages(range, (rest) => store.rows(rest, JOBS_PER_PAGE))) {
      await store.write(async (tx) => {
        for (const id of page.map(({ key }) => DUE_JOBS.idOf(key))) {
          const state = rows.get(tx, id);
          if (state?.dueMs === PARKED_MS) rows.put(tx, id, { ...state, dueMs: Math.floor(store.nowMs()) });
          await tx.pacer.step();
        }
      });
    }
  }
}

function countOf(
  store: LeaderStore,
  ids: readonly JobId[],
  test: (tx: Transaction, id: JobId) => boolean,
): Promise<number> | number {
  if (ids.length === 0) return 0;
  return store.readLocally(
    async (tx) => (await flatMapPaced(tx.pacer, ids, (id) => (test(tx, id) ? [id] : []))).length,
  );
}
