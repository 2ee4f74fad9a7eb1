/**
 * Scheduled work during and after an upgrade. While a member is too old for the index, the leader searches the rows of all
 * mounts for due jobs. Afterwards it switches the index on, and gives each mount that has rows one job that plans them.
 */
import { scopeKey } from "@strongroom/barrier";
import { asError } from "@strongroom/runtime";
import { clusterVersionOf, mapKey, prefixRange } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { scopeOf } from "../common/system-scope.ts";
import { JOB_INDEX } from "../node/cluster-view.ts";
import { backfillIdOf, SWITCH, SWITCH_KEY } from "./job-keys.ts";
import { jobsOf, type MountRef } from "./job-owner.ts";
import { dueMsOf, idOf, pathOf, planOrRun } from "./job-planner.ts";
import type { RowCursor } from "./job-rows.ts";
import type { DueJob, JobRunnerParts } from "./job-runner.ts";

const MOUNTS_PER_COMMAND = 256;
/** A search of the rows rests for a multiple of its own duration. */
const REST_FACTOR = 20;
const SHORTEST_REST_MS = 900;
/** A search also takes long when it has waited for an election. */
const LONGEST_REST_MS = 5_000;
/** Rows that only expire can be many, and are in no hurry. */
const EXPIRE_EVERY_MS = 60_000;

export type JobUpgradeParts = Pick<JobRunnerParts, "rows" | "owners" | "logger">;

type Offer = (jobs: readonly DueJob[]) => Promise<void>;

export class JobUpgrade {
  readonly #parts: JobUpgradeParts;
  #searchAtMs = Number.NEGATIVE_INFINITY;
  #expireAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: JobUpgradeParts) {
    this.#parts = parts;
  }

  /** Switches the index on if all members know it. True if it is on. The next leader repeats an interrupted call. */
  async startIndex(store: LeaderStore): Promise<boolean> {
    const { rows } = this.#parts;
    const { state, version } = await store.readLocally((tx) => ({
      state: tx.peek(SWITCH_KEY)?.value[0],
      version: clusterVersionOf(tx),
    }));
    if (state === SWITCH.complete) return true;
    if (state === undefined && version < JOB_INDEX) return false;
    await store.write((tx) => tx.put(SWITCH_KEY, 0, Uint8Array.of(SWITCH.starting)));
    rows.unindexed.clear();
    const mounts = await this.#mountsWithRows(store);
    for (let at = 0; at < mounts.length; at += MOUNTS_PER_COMMAND) {
      await store.write((tx) => {
        for (const mount of mounts.slice(at, at + MOUNTS_PER_COMMAND)) {
          rows.put(tx, backfillIdOf(scopeOf(mount)), { dueMs: Math.floor(store.nowMs()), plannedMs: 0, failures: 0 });
        }
      });
    }
    await store.write((tx) => tx.put(SWITCH_KEY, 0, Uint8Array.of(SWITCH.complete)));
    return true;
  }

  /** Offers the due jobs of all mounts, unless the last search was a short time ago. */
  async searchRows(store: LeaderStore, offer: Offer): Promise<void> {
    const { rows, logger } = this.#parts;
    const startMs = store.monotonicMs();
    if (startMs < this.#searchAtMs) return;
    const expires = startMs >= this.#expireAtMs;
    const unseen = new Set(rows.unindexed.keys());
    for (const mount of await this.#mountsWithRows(store)) {
      await this.#searchMount(store, mount, { expires, unseen, offer }).catch((thrown: unknown) => {
        logger.warn("the jobs of a mount could not be read; retrying", { mount: mount.uuid, error: asError(thrown) });
      });
    }
    for (const id of unseen) rows.unindexed.delete(id);
    const endMs = store.monotonicMs();
    const restMs = Math.max(SHORTEST_REST_MS, REST_FACTOR * (endMs - startMs));
    this.#searchAtMs = endMs + Math.min(LONGEST_REST_MS, restMs);
    if (expires) this.#expireAtMs = endMs + Math.max(EXPIRE_EVERY_MS, restMs);
  }

  async #searchMount(
    store: LeaderStore,
    mount: MountRef,
    { expires, unseen, offer }: { readonly expires: boolean; readonly unseen: Set<string>; readonly offer: Offer },
  ): Promise<void> {
    const { rows, owners } = this.#parts;
    let cursor: RowCursor | undefined;
    do {
      const due: DueJob[] = [];
      cursor = await store.readLocally(async (tx) => {
        const owner = owners.find(tx, mount);
        if (typeof owner === "string" || owner.kinds.length === 0) return undefined;
        const view = owner.view(tx);
        const kinds = owner.kinds.filter((kind) => expires || "run" in kind);
        const { jobs, next } = await jobsOf(view, kinds, cursor);
        for (const job of jobs) {
          const plan = planOrRun(view, job, store.nowMs());
          if (plan === undefined) continue;
          const id = idOf({ tx, scope: owner.scope, view }, job);
          unseen.delete(mapKey(id));
          if (dueMsOf(plan, rows.get(tx, id)) <= store.nowMs()) due.push({ id, path: pathOf(job) });
        }
        return next;
      });
      if (due.length > 0) await offer(due);
    } while (cursor !== undefined);
  }

  async #mountsWithRows(store: LeaderStore): Promise<readonly MountRef[]> {
    const mounts = await store.read((tx) => this.#parts.owners.all(tx));
    const scopes = mounts.map((mount) => ({ mount, range: prefixRange(scopeKey(scopeOf(mount))) }));
    const filled = await store.filled(scopes.map(({ range }) => range));
    return scopes.filter(({ range }) => filled.has(range)).map(({ mount }) => mount);
  }
}
