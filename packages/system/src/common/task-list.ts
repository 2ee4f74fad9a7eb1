/** The list of a restore's tasks. A task stays on it until a reconciliation has settled it, or an operator has marked it as done. */
import { hash } from "node:crypto";
import { formatTimestamp } from "@strongroom/logical";
import type { Hold } from "@strongroom/storage";

export interface Task {
  readonly kind: string;
  readonly path: string;
  readonly remedy: string;
  readonly time: string;
  /** Set for a period whose records are known to be missing. */
  readonly loss?: true;
}

export interface TaskList extends Hold {
  /** 0 before the first reconciliation. */
  readonly reconciledMs: number;
  readonly tasks: readonly Task[];
  /** The number of further tasks. */
  readonly unlisted: number;
  /** The paths, and the folders of paths, that were marked as done. */
  readonly done: readonly string[];
  /** The IDs of the tasks about access and passwords that were listed when their paths were marked. */
  readonly closed: readonly string[];
  /** The IDs of the revocations that a reconciliation must not apply again. */
  readonly repeated: readonly string[];
}

export interface Findings {
  readonly tasks: readonly Task[];
  /** The earlier tasks that need nothing more. */
  readonly settled: readonly Task[];
  /** The number of further tasks. */
  readonly unlisted: number;
  /** No records were missing, so `unlisted` includes what earlier reconciliations have counted. */
  readonly sawAll: boolean;
}

export const MAX_TASKS = 1000;
/** Half of what a row may have; the other half is for the paths and IDs. */
const MAX_TASK_BYTES = 480_000;
const NOT_RECONCILED = "not reconciled";
const OVERFLOW = "sys/storage/raft/hold/tasks";
const ACCESS = [NOT_RECONCILED, "revocation", "withdrawn", "access"];

export function emptyList(hold: Hold): TaskList {
  return { ...hold, reconciledMs: 0, tasks: [], unlisted: 0, done: [], closed: [], repeated: [] };
}

/** Returns the list of a new restore, whose backup had the list `earlier`. What was open there is still undone. */
export function listAfter(earlier: TaskList, hold: Hold): TaskList {
  const time = formatTimestamp(earlier.restoredMs);
  const remedy = `The restore at ${time} was never reconciled: withdraw by hand what was withdrawn between its backup and then`;
  const tasks = listedTasks(earlier).map((task) =>
    task.kind === NOT_RECONCILED ? { kind: "withdrawn", path: `restore-${time}`, time, remedy } : task,
  );
  return { ...emptyList(hold), tasks, unlisted: earlier.unlisted };
}

/** Returns the open tasks in their order. `found` are those that follow from the state itself. */
export function openTasks(list: TaskList, found: readonly Task[] = []): readonly Task[] {
  const tasks = listedTasks(list, found);
  if (tasks.length > 0 || list.unlisted === 0) return tasks;
  const remedy = `${list.unlisted} later tasks did not fit. Reconcile with -plan and the same files to see all. When you have done them, run: strongroom operator raft hold done ${OVERFLOW}`;
  return [{ kind: "unlisted", path: OVERFLOW, time: formatTimestamp(list.reconciledMs), remedy }];
}

export function listedTasks(list: TaskList, found: readonly Task[] = []): readonly Task[] {
  const stored = new Set(list.tasks.map(({ path }) => path));
  const first = {
    kind: NOT_RECONCILED,
    path: "sys/storage/raft/hold",
    time: formatTimestamp(list.snapshotMs),
    remedy: list.reachedArchiveEnd
      ? "What was revoked after the end of the archived log works again: strongroom operator raft hold reconcile"
      : "What was revoked since the backup works again: strongroom operator raft hold reconcile AUDIT_FILES",
  };
  const isNamed = matcherOf(list.done);
  return [
    ...notDone([...(list.reconciledMs === 0 ? [first] : []), ...list.tasks], list),
    ...found.filter(({ path }) => !stored.has(path) && !isNamed(path)),
  ].sort(inOrder);
}

/** Says whether a client may have access that it had lost, for as long as the task is open. */
export function concernsAccess({ kind, loss }: Task): boolean {
  return ACCESS.includes(kind) || loss === true;
}

/** Says whether an offboarding, a due date or the replacement of a secret may be lost. */
export function mayHideDueSecrets(list: TaskList): boolean {
  return openTasks(list).length > 0;
}

export function withFindings(list: TaskList, findings: Findings): TaskList {
  const gone = new Set([...findings.settled, ...findings.tasks].map(idOf));
  const open = notDone([...list.tasks.filter((task) => !gone.has(idOf(task))), ...findings.tasks], list);
  let bytes = 0;
  const tasks = open
    .sort(inOrder)
    .slice(0, MAX_TASKS)
    .filter((task) => {
      bytes += Buffer.byteLength(JSON.stringify(task));
      return bytes <= MAX_TASK_BYTES;
    });
  const unlisted = open.length - tasks.length + findings.unlisted;
  return { ...list, tasks, unlisted: findings.sawAll ? unlisted : Math.max(unlisted, list.unlisted) };
}

/**
 * Marks paths as done. That covers a task about access or a password only if it is listed now, since the operator cannot have
 * done one that is found later.
 */
export function withDone(list: TaskList, paths: readonly string[]): TaskList {
  const isNamed = matcherOf(paths);
  const closed = listedTasks(list).filter((task) => needsOwnMark(task) && isNamed(task.path));
  // Each reconciliation numbers its gaps from 1, so only their IDs are kept.
  const lasting = paths.filter((path) => !closed.some((task) => task.loss && task.path === path));
  return {
    ...list,
    unlisted: paths.includes(OVERFLOW) ? 0 : list.unlisted,
    done: [...new Set([...list.done, ...lasting])],
    closed: [...list.closed, ...closed.map(idOf)],
  };
}

function notDone(tasks: readonly Task[], { done, closed }: TaskList): Task[] {
  const [isNamed, ids] = [matcherOf(done), new Set(closed)];
  // Before cluster version 11, only the ID of a revocation had its time.
  const isClosed = (task: Task): boolean => ids.has(idOf(task)) || ids.has(idOf({ ...task, time: "" }));
  return tasks.filter((task) =>
    isNamed(task.path) ? needsOwnMark(task) && !isClosed(task) : !(task.loss && isClosed(task)),
  );
}

function matcherOf(marked: readonly string[]): (path: string) => boolean {
  const [paths, folders] = [new Set(marked), marked.filter((path) => path.endsWith("/"))];
  return (path) => paths.has(path) || folders.some((folder) => path.startsWith(folder));
}

/** Only its remedy says which records a gap lacks. */
function idOf({ kind, path, time, remedy, loss }: Task): string {
  return hash("sha256", JSON.stringify([kind, path, loss ? remedy : time]), "base64url").slice(0, 12);
}

function needsOwnMark(task: Task): boolean {
  return concernsAccess(task) || task.kind === "password";
}

/** What a reconciliation could not do comes first, so that it always fits. All other tasks keep the order of their times. */
function inOrder(a: Task, b: Task): number {
  const isFault = ({ kind, loss }: Task): boolean => kind === NOT_RECONCILED || kind === "revocation" || loss === true;
  return Number(isFault(b)) - Number(isFault(a)) || Date.parse(a.time) - Date.parse(b.time);
}
