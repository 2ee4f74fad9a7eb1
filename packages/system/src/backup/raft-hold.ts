/** `sys/storage/raft/hold`: shows what a restored cluster holds back, and releases it. */

import { inNamespace, isBehindSeal, ownerId } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { DUE_JOBS, isHeldJob, mountOfJob } from "@strongroom/core/jobs";
import { DUE_LEASES, leaseIdOf, leaseOwner } from "@strongroom/core/lease";
import { findMount, SYSTEM_MOUNT } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, type JobSubject, jobAt } from "@strongroom/logical";
import { shellQuoted } from "@strongroom/runtime";
import { HOLD_KEY, type KeyedRow, type KeyRange, type Transaction } from "@strongroom/storage";
import { findRestore, writeRestore } from "../common/restore-row.ts";
import type { Task } from "../common/task-list.ts";
import { tasksBody } from "./hold-tasks.ts";

type Services = Pick<CoreServices, "jobs" | "leases" | "mounts" | "namespaceKeys" | "namespaces">;

const MAX_LISTED = 1000;
const MAX_COUNTED = 100_000;
/** The archived log can lack the writes of this time before the old cluster's end. */
const ARCHIVE_LAG_MS = 10_000;

export function raftHoldPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold",
    withoutTrash: "It deletes no object, and the work that it starts cannot be taken back.",
    effect: "session",
    access: "sudo",
    fields: {},
    operations: {
      read: {
        summary: "Show the hold, the work that is due, and the operator's tasks.",
        handler: async ({ transaction: tx, nowMs }) => {
          const restore = findRestore(services, tx);
          if (!restore?.isHeld) return { kind: "data", data: { held: false, ...(restore && tasksBody(restore, [])) } };
          const { snapshotMs, restoredMs, reachedArchiveEnd } = restore.list;
          const oldEndMs = reachedArchiveEnd ? snapshotMs + ARCHIVE_LAG_MS : restoredMs;
          const jobs = await firstOf(tx, DUE_JOBS.until(nowMs), ({ key }) => isHeldJob(DUE_JOBS.idOf(key)));
          // The leader parks each lease that it may not revoke.
          const leases = await firstOf(tx, DUE_LEASES.parked, () => true);
          const due = jobs.rows.map((each) => jobOf(services, { tx, nowMs }, each));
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
            ...tasksBody(restore, due.filter(({ dueMs }) => dueMs <= oldEndMs).flatMap(passwordTask)),
          };
          return { kind: "data", data };
        },
      },
      delete: {
        summary: "Release the hold: all work that is due starts at once. The tasks stay.",
        handler: ({ transaction: tx }) => {
          const restore = findRestore(services, tx);
          if (!restore?.isHeld) return { kind: "empty" };
          // The list takes over the times of the hold, for later reconciliations.
          writeRestore(services, tx, restore);
          tx.delete(HOLD_KEY);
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
  for await (const row of tx.rows(range)) {
    if (counts(row) && ++count <= MAX_LISTED) rows.push(row);
    if (count >= MAX_COUNTED) break;
  }
  return { rows, count };
}

interface DueJob {
  readonly namespace: string;
  readonly mount: string;
  /** The path of the job's row. Empty if its namespace is sealed. */
  readonly name: string;
  readonly dueMs: number;
  /** Undefined unless the job is a rotation or a reminder. */
  readonly subject: JobSubject | undefined;
}

/** The old cluster has probably made a rotation that was due before its end. */
function passwordTask({ namespace, mount, subject, dueMs }: DueJob): readonly Task[] {
  const [at = ""] = subject?.paths ?? [];
  if (subject?.rotatesRoot) {
    const remedy = "Its rotation was due, so its root credential may be dead: replace it in that system and here";
    return [{ kind: "password", path: namespace + mount + at, remedy, time: formatTimestamp(dueMs) }];
  }
  if (subject?.rotatedAt === undefined) return [];
  const path = namespace + mount + subject.rotatedAt;
  const remedy = `Its rotation was due, so it may hand out a dead password: strongroom write -f ${shellQuoted(path)}`;
  return [{ kind: "password", path, remedy, time: formatTimestamp(dueMs) }];
}

function jobOf(
  services: Services,
  { tx, nowMs }: { readonly tx: Transaction; readonly nowMs: number },
  { key }: KeyedRow,
): DueJob {
  const { namespaces, namespaceKeys, mounts, jobs } = services;
  const id = DUE_JOBS.idOf(key);
  const owner = mountOfJob(id);
  const namespace = namespaces.tree(tx, "read").ownerOf(owner);
  const isReadable = namespace !== undefined && !isBehindSeal(namespace) && namespaceKeys.isOpen(namespace);
  const path =
    mounts.all(tx, "read").entries.enabled(owner.uuid)?.path ??
    (owner.uuid === SYSTEM_MOUNT.uuid ? SYSTEM_MOUNT.path : "");
  const name = isReadable ? jobs.pathOf(tx, id) : "";
  const subjectOf = (): JobSubject | undefined => {
    const mount = findMount(mounts.table(tx, "read"), path);
    const job = jobAt(mount?.backend.jobs ?? [], name);
    return mount && job?.kind.subject?.(mounts.storage(tx, mount), job.name, nowMs);
  };
  const subject = isReadable ? inNamespace(tx, namespace, subjectOf) : undefined;
  return { namespace: namespace?.path ?? "", mount: path, name, dueMs: jobs.get(tx, id)?.dueMs ?? 0, subject };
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
