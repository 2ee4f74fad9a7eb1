/** The jobs that the status of a hold shows, and the tasks that follow from them. */
import { isHeld, releaseOf } from "@strongroom/core/background";
import { inNamespace, isBehindSeal } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { DUE_JOBS, isBackfill, mountOfJob } from "@strongroom/core/jobs";
import { findMount } from "@strongroom/core/mounts";
import {
  formatTimestamp,
  type JobRule,
  type JobSubject,
  jobAt,
  type NamedJob,
  type RowReader,
} from "@strongroom/logical";
import { HOUR_MS, shellQuoted } from "@strongroom/runtime";
import type { KeyedRow, Transaction } from "@strongroom/storage";
import type { Task } from "../common/task-list.ts";

type Services = Pick<CoreServices, "jobs" | "mounts" | "namespaceKeys" | "namespaces">;

interface Look {
  readonly tx: Transaction;
  readonly nowMs: number;
}

/** A job with a task is due within a day. */
const LOOK_AHEAD_MS = 25 * HOUR_MS;
const MAX_EXAMINED = 100_000;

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
export function passwordTask({ namespace, mount, subject, dueMs }: DueJob): readonly Task[] {
  const [at = ""] = subject?.paths ?? [];
  if (subject?.rotatesRoot) {
    const remedy = "Its rotation was due, so its root credential may be dead: replace it in that system and here";
    return [{ kind: "password", path: namespace + mount + at, remedy, time: formatTimestamp(dueMs) }];
  }
  if (subject?.rotatedAt === undefined) return [];
  const path = namespace + mount + subject.rotatedAt;
  const when = subject.needsPlugin ? ". No plugin runs on hold, so rotate it after the release" : "";
  const remedy = `Its rotation was due, so it may hand out a dead password${when}: strongroom write -f ${shellQuoted(path)}`;
  return [{ kind: "password", path, remedy, time: formatTimestamp(dueMs) }];
}

export function dueJobOf(services: Services, { tx, nowMs }: Look, { key }: KeyedRow): DueJob {
  const { namespace, mount, name, ask } = locate(services, tx, key);
  const subject = ask((storage, job) => job.kind.subject?.(storage, job.name, nowMs));
  return { namespace, mount, name, dueMs: services.jobs.get(tx, DUE_JOBS.idOf(key))?.dueMs ?? 0, subject };
}

/** Returns the tasks that the engines declare for their jobs, during the hold and after it. They have the time `restoredMs`. */
export async function declaredTasks(services: Services, { tx, nowMs }: Look, restoredMs: number): Promise<Task[]> {
  const releasedMs = isHeld(tx) ? undefined : (releaseOf(tx)?.releasedMs ?? 0);
  const tasks: Task[] = [];
  let count = 0;
  for await (const { key } of tx.rows(DUE_JOBS.until(nowMs + LOOK_AHEAD_MS))) {
    if (++count > MAX_EXAMINED) break;
    await tx.pacer.step();
    const { namespace, mount, ask } = locate(services, tx, key);
    const mountPath = namespace + mount;
    const task = ask((storage, { kind, name }) => kind.restoreTask?.(storage, name, { mountPath, releasedMs }));
    if (task !== undefined) tasks.push({ ...task, path: mountPath + task.path, time: formatTimestamp(restoredMs) });
  }
  return tasks;
}

/** Finds the job with this key in the index of due jobs. `ask` gives undefined unless an engine has it and its rows can be read. */
function locate({ namespaces, namespaceKeys, mounts, jobs }: Services, tx: Transaction, key: Uint8Array) {
  const id = DUE_JOBS.idOf(key);
  const owner = mountOfJob(id);
  const namespace = namespaces.tree(tx, "read").ownerOf(owner);
  const isReadable = namespace !== undefined && !isBehindSeal(namespace) && namespaceKeys.isOpen(namespace);
  const path = mounts.all(tx, "read").entries.enabled(owner.uuid)?.path ?? "";
  const name = isReadable && path !== "" && !isBackfill(id) ? jobs.pathOf(tx, id) : "";
  const ask = <T>(question: (storage: RowReader, job: NamedJob<JobRule>) => T): T | undefined => {
    if (namespace === undefined || name === "") return undefined;
    return inNamespace(tx, namespace, () => {
      const mount = findMount(mounts.table(tx, "read"), path);
      const job = jobAt(mount?.backend.jobs ?? [], name);
      return mount && job && question(mounts.storage(tx, mount), job);
    });
  };
  return { namespace: namespace?.path ?? "", mount: path, name, ask };
}
