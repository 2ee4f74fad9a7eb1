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
  /** The IDs of the urgent tasks and the missing records that were listed when their paths were marked. */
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
/** These come first. */
const URGENT = [...ACCESS, "password"];

export function emptyList({ snapshotMs, restoredMs }: Hold): TaskList {
  return { snapshotMs, restoredMs, reconciledMs: 0, tasks: [], unlisted: 0, done: [], closed: [], repeated: [] };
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

/** Returns the open tasks, the most urgent first. `found` are those that follow from the state itself. */
export function openTasks(list: TaskList, found: readonly Task[] = []): readonly Task[] {
  const tasks = listedTasks(list, found);
  if (tasks.length > 0 || list.unlisted === 0) return tasks;
  const remedy = `${list.unlisted} more tasks did not fit: reconcile again with the same files to list them`;
  return [{ kind: "unlisted", path: OVERFLOW, time: formatTimestamp(list.reconciledMs), remedy }];
}

export function listedTasks(list: TaskList, found: readonly Task[] = []): readonly Task[] {
  const stored = new Set(list.tasks.map(({ path }) => path));
  const first = {
    kind: NOT_RECONCILED,
    path: "sys/storage/raft/hold",
    time: formatTimestamp(list.snapshotMs),
    remedy: "What was revoked since the backup works again: strongroom operator raft hold reconcile AUDIT_FILES",
  };
  const isNamed = matcherOf(list.done);
  return [
    ...notDone([...(list.reconciledMs === 0 ? [first] : []), ...list.tasks], list),
    ...found.filter(({ path }) => !stored.has(path) && !isNamed(path)),
  ].sort(byUrgency);
}

/** Says whether a client may have access that it had lost, for as long as the task is open. */
export function concernsAccess({ kind, loss }: Task): boolean {
  return ACCESS.includes(kind) || loss === true;
}

/** The list keeps the most urgent tasks. So those that did not fit may concern access, unless its last one does not. */
export function mayHideAccess({ tasks, unlisted }: TaskList): boolean {
  const last = tasks.at(-1);
  return unlisted > 0 && (last === undefined || concernsAccess(last));
}

/** Says whether an offboarding may be lost, or a password is still to be replaced. A reconciliation restores no due dates. */
export function mayHideDueSecrets(list: TaskList): boolean {
  return mayHideAccess(list) || listedTasks(list).some((task) => isUrgent(task) || concernsAccess(task));
}

export function withFindings(list: TaskList, findings: Findings): TaskList {
  const gone = new Set([...findings.settled, ...findings.tasks].map(keyOf));
  const found = new Map(findings.tasks.map((task) => [keyOf(task), task]));
  const open = notDone([...found.values(), ...list.tasks.filter((task) => !gone.has(keyOf(task)))], list);
  let bytes = 0;
  const tasks = open
    .sort((a, b) => byUrgency(a, b) || (isUrgent(a) ? a.time.localeCompare(b.time) : 0))
    .slice(0, MAX_TASKS)
    .filter((task) => {
      bytes += Buffer.byteLength(JSON.stringify(task));
      return bytes <= MAX_TASK_BYTES;
    });
  const unlisted = open.length - tasks.length + findings.unlisted;
  return { ...list, tasks, unlisted: findings.sawAll ? unlisted : Math.max(unlisted, list.unlisted) };
}

/** Marks paths as done. That covers an urgent task only if it is listed now, since the operator cannot have done one that is found later. */
export function withDone(list: TaskList, paths: readonly string[]): TaskList {
  const isNamed = matcherOf(paths);
  const closed = listedTasks(list).filter((task) => (isUrgent(task) || task.loss) && isNamed(task.path));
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
  // Up to release 0.5.0, only the ID of a revocation had its time.
  const isClosed = (task: Task): boolean => ids.has(idOf(task)) || ids.has(idOf({ ...task, time: "" }));
  return tasks.filter((task) =>
    isNamed(task.path) ? isUrgent(task) && !isClosed(task) : !(task.loss && isClosed(task)),
  );
}

function matcherOf(marked: readonly string[]): (path: string) => boolean {
  const [paths, folders] = [new Set(marked), marked.filter((path) => path.endsWith("/"))];
  return (path) => paths.has(path) || folders.some((folder) => path.startsWith(folder));
}

/** Many revocations have one path, such as `pki/revoke`. Only its remedy says which records a gap lacks. */
function keyOf({ kind, path, time, remedy, loss }: Task): string {
  return JSON.stringify([kind, path, kind === "revocation" ? time : "", loss && remedy]);
}

function idOf({ kind, path, time, remedy, loss }: Task): string {
  return hash("sha256", JSON.stringify([kind, path, loss ? remedy : time]), "base64url").slice(0, 12);
}

function isUrgent({ kind }: Task): boolean {
  return URGENT.includes(kind);
}

/** All changes of access rank alike, and so keep their order: a new approver must come before the old one goes. */
function byUrgency(a: Task, b: Task): number {
  const rank = (task: Task): number =>
    isUrgent(task) ? URGENT.indexOf(task.kind === "access" ? "withdrawn" : task.kind) : URGENT.length;
  return rank(a) - rank(b);
}
