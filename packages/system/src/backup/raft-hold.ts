/** `sys/storage/raft/hold`: shows what a restored cluster holds back, and releases it. */

import { isTestCopy } from "@strongroom/core/background";
import { ownerId } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { DUE_JOBS, isHeldJob } from "@strongroom/core/jobs";
import { DUE_LEASES, leaseIdOf, leaseOwner } from "@strongroom/core/lease";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp } from "@strongroom/logical";
import type { KeyedRow, KeyRange, Transaction } from "@strongroom/storage";
import { findRestore } from "../common/restore-row.ts";
import { declaredTasks, dueJobOf, passwordTask } from "./held-jobs.ts";
import { release, requireNoRival } from "./hold-release.ts";
import { tasksBody } from "./hold-tasks.ts";
import { rivalConditions } from "./rival-watch.ts";
import { LOOK_MS } from "./rivals.ts";

type Services = Pick<
  CoreServices,
  "dependencies" | "jobs" | "leases" | "mounts" | "namespaceKeys" | "namespaces" | "schedules"
>;

const MAX_LISTED = 1000;
const MAX_COUNTED = 100_000;

export function raftHoldPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold",
    withoutTrash: "It deletes no object, and the work that it starts cannot be taken back.",
    effect: "session",
    access: "sudo",
    conditions: rivalConditions(services),
    fields: {
      force: {
        type: "bool",
        description: "Release the hold even if the original may still serve.",
        default: false,
      },
    },
    operations: {
      read: {
        summary: "Show the hold, the work that is due, and the operator's tasks.",
        handler: async ({ transaction: tx, nowMs }) => {
          const restore = findRestore(services, tx);
          if (restore === undefined) return { kind: "data", data: { held: false } };
          const { snapshotMs, restoredMs } = restore.list;
          // A restore by release 0.7.0 knew nothing about the old cluster's end.
          const { completeMs = snapshotMs, isClosed = false } = services.schedules.timelineRow(tx).restored ?? {};
          const end = restore.isLatest && { complete_time: formatTimestamp(completeMs), closed: isClosed };
          if (!restore.isHeld && isTestCopy(tx))
            return { kind: "data", data: { held: false, test_copy: true, ...end, ...tasksBody(restore, []) } };
          const declared = await declaredTasks(services, { tx, nowMs }, restoredMs);
          if (!restore.isHeld) return { kind: "data", data: { held: false, ...end, ...tasksBody(restore, declared) } };
          const oldEndMs = isClosed ? completeMs : restoredMs;
          const jobs = await firstOf(tx, DUE_JOBS.until(nowMs), ({ key }) => isHeldJob(DUE_JOBS.idOf(key)));
          // The leader parks each lease that it may not revoke.
          const leases = await firstOf(tx, DUE_LEASES.parked, () => true);
          const due = jobs.rows.map((each) => dueJobOf(services, { tx, nowMs }, each));
          const data = {
            held: true,
            job_count: jobs.count,
            jobs: due.map(({ namespace, mount, name, dueMs }) => ({
              namespace,
              mount,
              name,
              due_time: formatTimestamp(dueMs),
            })),
            lease_count: leases.count,
            leases: leases.rows.map((each) => leaseBody(services, tx, each)),
            ...end,
            ...tasksBody(restore, [...due.filter(({ dueMs }) => dueMs <= oldEndMs).flatMap(passwordTask), ...declared]),
          };
          return { kind: "data", data };
        },
      },
      delete: {
        summary:
          "Release the hold: the cluster becomes the successor, and all work that is due starts. The tasks stay.",
        longestMs: LOOK_MS,
        prepare: async (context, fields) => (fields.get("force") ? [] : requireNoRival(services, context)),
        handler: async (context) => {
          await release(services, context, "successor");
          const warnings = context.prepared as readonly string[];
          return { kind: "empty", ...(warnings.length > 0 && { warnings }) };
        },
      },
    },
    synopsis: "The hold of a restored cluster.",
    description: `During a hold the leader revokes no credential and runs no scheduled job of a mount. The response lists the first ${MAX_LISTED} of each, and counts up to ${MAX_COUNTED}. A release is refused while another cluster with the same history writes to the store of a schedule.`,
  });
}

async function firstOf(
  tx: Transaction,
  range: KeyRange,
  counts: (row: KeyedRow) => boolean,
): Promise<{ readonly rows: readonly KeyedRow[]; readonly count: number }> {
  const rows: KeyedRow[] = [];
  let count = 0;
  for await (const row of tx.rows(range)) {
    if (counts(row) && ++count <= MAX_LISTED) rows.push(row);
    if (count >= MAX_COUNTED) break;
  }
  return { rows, count };
}

function leaseBody({ namespaces, mounts, leases }: Services, tx: Transaction, row: KeyedRow): JsonMembers {
  const ref = leases.rows.refOf(row);
  const owner = leaseOwner(ref.path);
  return {
    namespace: namespaces.tree(tx, "read").ownerOf(owner)?.path ?? "",
    lease_id: leaseIdOf(mounts.all(tx, "read").of(ownerId(owner)), ref),
    expire_time: formatTimestamp(leases.rows.get(tx, ref)?.expireTimeMs ?? 0),
  };
}
