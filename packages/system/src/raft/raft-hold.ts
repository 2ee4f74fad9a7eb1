/** `sys/storage/raft/hold`: shows what a restored cluster holds back, and releases it. */

import { isBehindSeal, ownerId } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { DUE_JOBS, isHeldJob, mountOfJob } from "@strongroom/core/jobs";
import { DUE_LEASES, leaseIdOf, leaseOwner } from "@strongroom/core/lease";
import { SYSTEM_MOUNT } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp } from "@strongroom/logical";
import { decodeHold, HOLD_KEY, type KeyedRow, type KeyRange, type Transaction } from "@strongroom/storage";

const MAX_LISTED = 1000;
const MAX_COUNTED = 100_000;
const ROWS_PER_PAGE = 512;

export function raftHoldPath(
  services: Pick<CoreServices, "jobs" | "leases" | "mounts" | "namespaceKeys" | "namespaces">,
): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold",
    access: "sudo",
    run: "transaction",
    reply: "envelope",
    fields: {},
    operations: {
      read: {
        summary: "Show the hold, and the work that is due.",
        handler: async ({ transaction: tx, nowMs }) => {
          const row = tx.get(HOLD_KEY);
          if (row === undefined) return { kind: "data", data: { held: false } };
          const { snapshotMs, restoredMs } = decodeHold(row.value);
          const jobs = await firstOf(tx, DUE_JOBS.until(nowMs), ({ key }) => isHeldJob(DUE_JOBS.idOf(key)));
          // The leader parks each lease that it may not revoke.
          const leases = await firstOf(tx, DUE_LEASES.parked, () => true);
          const data = {
            held: true,
            snapshot_time: formatTimestamp(snapshotMs),
            restore_time: formatTimestamp(restoredMs),
            job_count: jobs.count,
            jobs: jobs.rows.map((each) => jobBody(services, tx, each)),
            lease_count: leases.count,
            leases: leases.rows.map((each) => leaseBody(services, tx, each)),
          };
          return { kind: "data", data };
        },
      },
      delete: {
        summary: "Release the hold: all work that is due starts at once.",
        handler: ({ transaction: tx }) => {
          if (tx.get(HOLD_KEY) !== undefined) tx.delete(HOLD_KEY);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The hold of a restored cluster.",
    description: `During a hold the leader revokes no credential and runs no scheduled job of a mount. The response lists the first ${MAX_LISTED} of each, and counts up to ${MAX_COUNTED}.`,
  });
}

async function firstOf(
  tx: Transaction,
  range: KeyRange,
  counts: (row: KeyedRow) => boolean,
): Promise<{ readonly rows: readonly KeyedRow[]; readonly count: number }> {
  const rows: KeyedRow[] = [];
  let count = 0;
  const iterator = tx.iterate(range);
  for (let page = await iterator.next(ROWS_PER_PAGE); page.length > 0; page = await iterator.next(ROWS_PER_PAGE)) {
    for (const row of page.filter(counts)) if (++count <= MAX_LISTED) rows.push(row);
    if (count >= MAX_COUNTED) break;
  }
  return { rows, count: Math.min(count, MAX_COUNTED) };
}

function jobBody(
  services: Pick<CoreServices, "jobs" | "mounts" | "namespaceKeys" | "namespaces">,
  tx: Transaction,
  { key }: KeyedRow,
): JsonMembers {
  const { namespaces, namespaceKeys, mounts, jobs } = services;
  const id = DUE_JOBS.idOf(key);
  const owner = mountOfJob(id);
  const namespace = namespaces.tree(tx, "read").ownerOf(owner);
  const isReadable = namespace !== undefined && !isBehindSeal(namespace) && namespaceKeys.isOpen(namespace);
  return {
    namespace: namespace?.path ?? "",
    mount:
      mounts.all(tx, "read").entries.enabled(owner.uuid)?.path ??
      (owner.uuid === SYSTEM_MOUNT.uuid ? SYSTEM_MOUNT.path : ""),
    name: isReadable ? jobs.pathOf(tx, id) : "",
    due_time: formatTimestamp(jobs.get(tx, id)?.dueMs ?? 0),
  };
}

function leaseBody(
  { namespaces, mounts, leases }: Pick<CoreServices, "leases" | "mounts" | "namespaces">,
  tx: Transaction,
  row: KeyedRow,
): JsonMembers {
  const ref = leases.rows.refOf(row);
  const owner = leaseOwner(ref.path);
  return {
    namespace: namespaces.tree(tx, "read").ownerOf(owner)?.path ?? "",
    lease_id: leaseIdOf(mounts.all(tx, "read").of(ownerId(owner)), ref),
    expire_time: formatTimestamp(leases.rows.get(tx, ref)?.expireTimeMs ?? 0),
  };
}
