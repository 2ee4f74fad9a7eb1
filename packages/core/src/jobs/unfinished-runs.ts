/**
 * Counts the runs of each job that began and never ended. A job that kills its node leaves no other trace, and every new
 * leader would take it up at once. The count is therefore committed before a run, and deleted when the run has ended.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { type JobId, unfinishedKey } from "./job-keys.ts";

/** Any failover interrupts the jobs that happen to run, so the first interruption means nothing. */
const RUNS_BEFORE_PAUSE = 2;
const FIRST_PAUSE_MS = 30_000;
const LONGEST_PAUSE_MS = 3_600_000;

export interface Unfinished {
  readonly runs: number;
  /** The end of the pause after the last of these runs; 0 until a leader has found that it was interrupted. */
  readonly pausedUntilMs: number;
}

const PURPOSE = "job";
const ROW = new JsonRow<Unfinished>("the count of a job's unfinished runs", { version: 1 });

export class UnfinishedRuns {
  readonly #barrier: Barrier;

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** Counts a run that is about to begin. If the job must pause first, it counts none and returns the pause. */
  begin(tx: Transaction, id: JobId, nowMs: number): Unfinished | undefined {
    const { runs = 0, pausedUntilMs = 0 } = this.#get(tx, id) ?? {};
    const pauseMs = Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (runs - RUNS_BEFORE_PAUSE));
    const pause = { runs, pausedUntilMs: pausedUntilMs || Math.ceil(nowMs + pauseMs) };
    const pauses = runs >= RUNS_BEFORE_PAUSE && pause.pausedUntilMs > nowMs;
    const row = pauses ? pause : { runs: runs + 1, pausedUntilMs: 0 };
    this.#barrier.rows(tx, PURPOSE).put(unfinishedKey(id), ROW.encode(row));
    return pauses ? pause : undefined;
  }

  /** Forgets the earlier runs of a job whose run has ended, with or without success. */
  end(tx: Transaction, id: JobId): void {
    if (tx.get(unfinishedKey(id)) !== undefined) tx.delete(unfinishedKey(id));
  }

  /** True from the job's first pause until one of its runs ends. */
  hasPaused(tx: Transaction, id: JobId): boolean {
    const row = this.#get(tx, id);
    return row !== undefined && (row.pausedUntilMs > 0 || row.runs > RUNS_BEFORE_PAUSE);
  }

  #get(tx: Transaction, id: JobId): Unfinished | undefined {
    const bytes = this.#barrier.rows(tx, PURPOSE).get(unfinishedKey(id));
    return bytes && ROW.decode(bytes);
  }
}
