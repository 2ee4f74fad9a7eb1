/** Reconciles a restored cluster with the audit records that were written after its backup (ADR 52). */
import type { AuditHeads, Silence } from "@strongroom/audit";
import { asError, shellQuoted } from "@strongroom/runtime";
import { Failures, type PacedApi, type Progress, put } from "@strongroom/transfer";
import { LocalError } from "../errors.ts";
import { type ArchiveEnd, archiveEndOf } from "./archive-end.ts";
import { fetchArchived } from "./archived-records.ts";
import { advanceCrls, skipKeyVersions } from "./counters.ts";
import { type History, readHistory } from "./history.ts";
import { type Data, HOLD, type Task } from "./recorded-request.ts";
import { Repeater } from "./repeater.ts";
import type { Revocation } from "./revocations.ts";

/** The server keeps the first thousand that are not done. */
const TASKS_SENT_MAX = 5000;
/** The margin for the difference between a node's clock and the log's. */
const OVERLAP_MS = 60_000;

export interface Reconciliation {
  readonly backupTime: string;
  /** True if the restore has replayed the archived log to its end. */
  readonly reachedArchiveEnd: boolean;
  readonly end: ArchiveEnd;
  /** The time of the last record of each old node. */
  readonly lastRecords: ReadonlyMap<string, string>;
  /** The ids of the clusters whose archived records were left out, because they were never released. */
  readonly copies: readonly string[];
  readonly repeated: readonly Revocation[];
  /** The PKI mounts whose CRLs got higher numbers. */
  readonly advanced: readonly string[];
  /** What this run could not do, and then the other tasks in the order of their times. */
  readonly tasks: readonly Task[];
  /** The cluster's list afterwards, which also has the tasks of earlier runs, and none that is done. A plan has only its own. */
  readonly open: readonly Task[];
  /** The number of open tasks. */
  readonly taskCount: number;
  /** False if a revocation or a counter could not be brought back, or if records are known to be missing. */
  readonly isComplete: boolean;
}

interface ReconcileOptions {
  readonly files: readonly string[];
  readonly isPlan: boolean;
  /** The time at which, by the operator's word, the old cluster ended. */
  readonly lostAtMs?: number | undefined;
}

/** Throws `LocalError` if the cluster has no record of a restore, contradicts `lostAtMs`, or a file cannot be read, before anything is changed. */
export async function reconcile(
  api: PacedApi,
  { files, isPlan, lostAtMs }: ReconcileOptions,
  progress: Progress,
): Promise<Reconciliation> {
  const hold = await readHold(api);
  if (hold["restore_time"] === undefined) throw new LocalError("This cluster has no record of a restore.");
  const [backupTime, restoreTime] = [isoOf(hold["snapshot_time"]), isoOf(hold["restore_time"])];
  const end = archiveEndOf(hold, lostAtMs);
  const heads = (await api.call({ method: "GET", path: "sys/audit-heads" })).json?.data as unknown as AuditHeads;
  const members = hold["snapshot_members"] as readonly string[] | undefined;
  const memberNames = hold["snapshot_member_names"] as Readonly<Record<string, string>> | undefined;
  const provenTime = hold["reached_archive_end"] === true ? isoOf(hold["complete_time"] || backupTime) : undefined;
  const period = { backupTime, restoreTime, provenTime, heads, members, memberNames };
  const archived = await fetchArchived(api, progress);
  const history = await readHistory({ given: files, archived }, period).catch((cause: unknown) => {
    throw new LocalError(`Cannot read the audit records: ${asError(cause).message}.`, { cause });
  });
  const reachedArchiveEnd = hold["reached_archive_end"] === true;
  const missing = end.isAccounted && files.length === 0 ? [] : history.silences.map(missingRecordsTask);

  const earlier = Array.isArray(hold["repeated"]) ? new Set<string>(hold["repeated"]) : undefined;
  const since = isoOf(Math.max(Date.parse(backupTime) + OVERLAP_MS, Date.parse(restoreTime)));
  const repeater = new Repeater(api, { isPlan, earlier, since });
  const bar = progress("Repeating revocations", history.revocations.length);
  await repeater.repeat(history.revocations, (count) => bar.add(count));
  bar.end();
  const run = { api, isPlan, restoreTime, failures: new Failures() };
  const keys = await skipKeyVersions(run, history);
  const advanced = await advanceCrls(run);
  const failed = [...run.failures.reasons].map(([path, reason]) => ({
    kind: "revocation",
    path,
    time: backupTime,
    remedy: `Reconcile again, because this has failed: ${reason}`,
  }));

  const faults = [...repeater.tasks, ...failed, ...missing];
  const lost = [...history.writes, ...repeater.followUps, ...keys];
  const tasks = [...faults, ...lost.sort((a, b) => Date.parse(a.time) - Date.parse(b.time))];
  const result = {
    backupTime,
    reachedArchiveEnd,
    end,
    lastRecords: history.lastRecords,
    copies: archived.copies,
    repeated: repeater.repeated,
    advanced,
    tasks,
    isComplete: faults.length === 0,
  };
  if (isPlan) return { ...result, open: tasks, taskCount: tasks.length };
  const hasAllRecords = missing.length === 0;
  await put(api, `${HOLD}/tasks`, {
    tasks: tasks.slice(0, TASKS_SENT_MAX),
    settled: ((hold["tasks"] ?? []) as readonly Task[]).filter(wasExamined(history, { backupTime, hasAllRecords })),
    unlisted: Math.max(0, tasks.length - TASKS_SENT_MAX),
    all_records: history.silences.length === 0,
  });
  const after = await readHold(api);
  return { ...result, taskCount: Number(after["task_count"]), open: after["tasks"] as readonly Task[] };
}

async function readHold(api: PacedApi): Promise<Data> {
  return (await api.call({ method: "GET", path: HOLD })).json?.data ?? {};
}

function missingRecordsTask({ source, time, message }: Silence): Task {
  const remedy = `${message}. Find them, and reconcile again with all files. If they are gone, withdraw by hand what they may show, and run: strongroom operator raft hold done ${shellQuoted(source)}`;
  return { kind: "no records", path: source, time, remedy, loss: true };
}

/** Selects the faults of earlier runs that this run has looked into again. Those that it has not listed anew are settled. */
function wasExamined(
  { revocations, streams }: History,
  { backupTime, hasAllRecords }: { readonly backupTime: string; readonly hasAllRecords: boolean },
): (task: Task) => boolean {
  const tried = new Set(revocations.map(({ path, time }) => `${time} ${path}`));
  return ({ kind, path, time }) => {
    // A failure with the time of the backup concerns a counter, and a run with all records tries each of those.
    if (kind === "revocation") return time === backupTime ? hasAllRecords : tried.has(`${time} ${path}`);
    if (kind !== "no records" || time !== backupTime) return false;
    return hasAllRecords || streams.has(path) || (path === "all nodes" && streams.size > 0);
  };
}

function isoOf(time: unknown): string {
  return new Date(time as number | string).toISOString();
}
