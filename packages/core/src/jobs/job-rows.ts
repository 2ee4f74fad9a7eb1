/**
 * The state of jobs. Each has a row, an entry in the index of due jobs and, while it fails, one in the index of failing
 * jobs.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { fromHex, fromUtf8, NO_BYTES, present, toHex, utf8 } from "@strongroom/runtime";
import { prefixRange, type Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import { DUE_JOBS, failingKey, idInJobKey, type JobId, jobKey, jobsBelow, mountOfJob } from "./job-keys.ts";
import { UnfinishedRuns } from "./unfinished-runs.ts";

export interface JobState {
  /** The job's time in the index: that of its plan, or later after a run. */
  readonly dueMs: number;
  /** The time of the plan from which `dueMs` follows. */
  readonly plannedMs: number;
  /** The number of failed runs since the last success. */
  readonly failures: number;
  /** The position of a backfill. */
  readonly cursor?: RowCursor | undefined;
}

/** A position among the rows of a list of job kinds. */
export interface RowCursor {
  readonly kind: number;
  /** The last storage key, in hexadecimal digits. */
  readonly after?: string;
}

/** The path of a job's row is encrypted with the key of its namespace. The rest can change while that is sealed. */
type Stored = JobState & { readonly path?: { readonly term: number; readonly value: string } | undefined };

const PURPOSE = "job";
const PATH_PURPOSE = "job-path";
const ROW = new JsonRow<Stored>("a job's row", { version: 1 });
const JOBS_PER_COMMAND = 256;

export class JobRows {
  readonly unfinished: UnfinishedRuns;
  readonly #barrier: Barrier;
  readonly #keys: NamespaceKeys;

  constructor(barrier: Barrier, keys: NamespaceKeys) {
    this.unfinished = new UnfinishedRuns(barrier);
    this.#barrier = barrier;
    this.#keys = keys;
  }

  get(tx: Transaction, id: JobId): JobState | undefined {
    return this.#stored(tx, id);
  }

  /** The path of a job's row. Throws `NamespaceSealedError`. */
  pathOf(tx: Transaction, id: JobId): string {
    const { term, value } = present(this.#stored(tx, id)?.path, "a job names its row");
    const key = this.#keys.ofOwner(tx, mountOfJob(id));
    return fromUtf8(this.#barrier.openValue(id, PATH_PURPOSE, { term, value: fromHex(value) }, key));
  }

  /** A new job needs the `path` of its row, unless it is a backfill. */
  put(tx: Transaction, id: JobId, { dueMs, plannedMs, failures, cursor }: JobState, path?: string): void {
    const state = { dueMs: Math.ceil(dueMs), plannedMs, failures, cursor };
    const before = this.#stored(tx, id);
    const stored = { ...state, path: before?.path ?? (path === undefined ? undefined : this.#seal(tx, id, path)) };
    this.#barrier.rows(tx, PURPOSE).put(jobKey(id), ROW.encode(stored));
    if (before !== undefined) this.#unindex(tx, id, before);
    tx.put(DUE_JOBS.key(dueMs, id), 0, NO_BYTES);
    if (failures > 0) tx.put(failingKey(id), 0, NO_BYTES);
  }

  /** Removing an absent job is no error. */
  remove(tx: Transaction, id: JobId): void {
    const before = this.#stored(tx, id);
    if (before === undefined) return;
    tx.delete(jobKey(id));
    this.unfinished.end(tx, id);
    this.#unindex(tx, id, before);
  }

  /** Deletes the rows of a scope or namespace that gets no new ones, with their jobs. Returns the number of those rows. */
  async deleteWithRows(store: LeaderStore, prefix: Uint8Array): Promise<number> {
    for (;;) {
      const page = await store.rows(jobsBelow(prefix), JOBS_PER_COMMAND);
      if (page.length === 0) return store.deleteRange(prefixRange(prefix));
      await store.write((tx) => {
        for (const { key } of page) this.remove(tx, idInJobKey(key));
      });
    }
  }

  #stored(tx: Transaction, id: JobId): Stored | undefined {
    const bytes = this.#barrier.rows(tx, PURPOSE).get(jobKey(id));
    return bytes && ROW.decode(bytes);
  }

  #unindex(tx: Transaction, id: JobId, { dueMs, failures }: JobState): void {
    tx.delete(DUE_JOBS.key(dueMs, id));
    if (failures > 0) tx.delete(failingKey(id));
  }

  #seal(tx: Transaction, id: JobId, path: string): Stored["path"] {
    const key = this.#keys.ofOwner(tx, mountOfJob(id));
    const { term, value } = this.#barrier.sealValue(id, PATH_PURPOSE, utf8(path), key);
    return { term, value: toHex(value) };
  }
}
