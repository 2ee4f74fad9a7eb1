/**
 * Release 0.1.0 had no index of jobs. This step gives each mount that has rows a backfill, with which the scheduler
 * plans them. The index belongs to the cluster, so the root namespace does that for all. A backfill waits for its
 * namespace and for its engine, as every job does.
 */
import { scopeKey } from "@strongroom/barrier";
import { ownedBy, ROOT_NAMESPACE, scopeOf } from "@strongroom/core/common";
import { backfillIdOf } from "@strongroom/core/jobs";
import { IDENTITY_MOUNT } from "@strongroom/core/mounts";
import { fromHex, toHex } from "@strongroom/runtime";
import { KEY_KIND, makeKey, prefixRange, type Transaction } from "@strongroom/storage";
import type { Migration } from "./migration.ts";

const SWITCH_KEY: Uint8Array = makeKey(KEY_KIND.index, Uint8Array.of(0x10));

/** `begun`: the index is younger than some rows. `complete`: releases up to 0.7.0 have planned all rows, or none is that old. */
const SWITCH = { begun: 1, complete: 2 } as const;
const MOUNTS_PER_COMMAND = 256;

export const JOB_INDEX: Migration = {
  name: "job-index",
  async run({ services: { namespaces, mounts, jobs }, namespace, store, cursor, commit }) {
    if (namespace.parent !== undefined || (await store.read(hasCompleteJobIndex))) return;
    if (cursor === undefined) await commit((tx) => tx.put(SWITCH_KEY, 0, Uint8Array.of(SWITCH.begun)), "");
    const owners = await store.read((tx) => [
      ...[ROOT_NAMESPACE, ...namespaces.tree(tx, "read").all].map((each) => ({ ...IDENTITY_MOUNT, ...ownedBy(each) })),
      ...mounts.all(tx, "read").entries.parts.flatMap(({ state }) => state.mounts),
    ]);
    const scopes = new Map(owners.map(scopeOf).map((scope) => [prefixRange(scopeKey(scope)), scope]));
    const filled = await store.filled([...scopes.keys()]);
    // The cursor is the last ID, because a backfill that has finished leaves no row.
    const ids = [...scopes]
      .filter(([range]) => filled.has(range))
      .map(([, scope]) => toHex(backfillIdOf(scope)))
      .filter((id) => id > (cursor ?? ""))
      .sort();
    for (let at = 0; at < ids.length; at += MOUNTS_PER_COMMAND) {
      const batch = ids.slice(at, at + MOUNTS_PER_COMMAND);
      await commit(async (tx) => {
        for (const id of batch.map(fromHex)) {
          if (jobs.get(tx, id) === undefined) jobs.put(tx, id, { dueMs: store.nowMs(), plannedMs: 0, failures: 0 });
          await tx.pacer.step();
        }
      }, batch.at(-1));
    }
  },
};

export function hasCompleteJobIndex(tx: Transaction): boolean {
  return tx.peek(SWITCH_KEY)?.value[0] === SWITCH.complete;
}

export function markJobIndexComplete(tx: Transaction): void {
  tx.put(SWITCH_KEY, 0, Uint8Array.of(SWITCH.complete));
}
