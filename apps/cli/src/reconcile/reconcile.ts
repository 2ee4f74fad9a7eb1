/** Reconciles a restored cluster with the audit records that were written after its backup (ADR 52). */
import type { AuditHeads } from "@strongroom/audit";
import { asError, shellQuoted } from "@strongroom/runtime";
import { Failures, inventoryOf, type PacedApi, type Progress, put, Selection } from "@strongroom/transfer";
import { LocalError } from "../errors.ts";
import { type History, OVERLAP_MS, readHistory } from "./history.ts";
import { withMoveNote } from "./lost-moves.ts";
import { inOrder, MAY_HAVE_JOINED } from "./lost-writes.ts";
import { HOLD, type Task } from "./recorded-request.ts";
import { MAY_KNOW, Repeater } from "./repeater.ts";
import type { Revocation } from "./revocations.ts";
import { writeTasks } from "./write-tasks.ts";

/** The server keeps the first thousand that are not done. */
const TASKS_SENT_MAX = 5000;
const ACCESS_KINDS = ["withdrawn", "access"];
const JOIN_TOKEN = "sys/storage/raft/join-token";
const MAY_BE_BRIDGED =
  "It was not compared with the old server, so passwords and secret IDs that have ended since the backup, there or here, may work again: set or destroy each here";
const MAY_BE_ASKED =
  "What the old server has deleted has ended. A secret ID that was destroyed only here may work again, as may a former password while that server is down: destroy or set each here";
const MAY_BE_USED =
  "Withdrawn access has worked again, and a login, an orphan token or a share can outlive it. After the tasks above, review the requests since the restore. Offboard each token that should not exist, and undo each write that should have been refused. Run: strongroom audit search -since=";
const FOUND_LATE =
  ". An earlier list may have had this task, or a later change that replaces it: skip it if you have done either";
const UNORDERED =
  "Too many writes of secrets are lost to list them in order. Withdraw access first, and then repeat the writes, deletions, moves and grants in the order of `strongroom audit search FILES`";

export interface Reconciliation {
  readonly backupTime: string;
  readonly repeated: readonly Revocation[];
  /** The PKI mounts whose CRLs got higher numbers. */
  readonly advanced: readonly string[];
  /** The tasks that follow from these records, the most urgent first. */
  readonly tasks: readonly Task[];
  /** The cluster's list afterwards, which also has the tasks of earlier runs, and none that is done. A plan has only its own. */
  readonly open: readonly Task[];
  /** The number of open tasks. */
  readonly taskCount: number;
  /** False if a revocation or a counter could not be brought back, or if records are known to be missing. */
  readonly isComplete: boolean;
}

interface Run {
  readonly api: PacedApi;
  readonly isPlan: boolean;
  readonly restoreTime: string;
  readonly failures: Failures;
}

/** Throws `LocalError` if the cluster has no record of a restore, or a file cannot be read, before anything is changed. */
export async function reconcile(
  api: PacedApi,
  { files, isPlan }: { readonly files: readonly string[]; readonly isPlan: boolean },
  progress: Progress,
): Promise<Reconciliation> {
  const hold = (await api.call({ method: "GET", path: HOLD })).json?.data ?? {};
  if (hold["restore_time"] === undefined)
    throw new LocalError(
      "This cluster has no record of a restore. Up to release 0.5.0, only one with -hold left a record.",
    );
  const [backupTime, restoreTime] = [isoOf(hold["snapshot_time"]), isoOf(hold["restore_time"])];
  const heads = (await api.call({ method: "GET", path: "sys/audit-heads" })).json?.data as unknown as AuditHeads;
  const members = hold["snapshot_members"] as readonly string[] | undefined;
  const history = await readHistory(files, { backupTime, restoreTime, heads, members }).catch((cause: unknown) => {
    throw new LocalError(`Cannot read the audit records: ${asError(cause).message}.`, { cause });
  });
  const run = { api, isPlan, restoreTime, failures: new Failures() };
  const earlier = Array.isArray(hold["repeated"]) ? new Set<string>(hold["repeated"]) : undefined;
  const since = isoOf(Math.max(Date.parse(backupTime) + OVERLAP_MS, Date.parse(restoreTime)));
  const repeater = new Repeater(api, { isPlan, ...history, earlier, since });
  const bar = progress("Repeating revocations", history.revocations.length);
  await repeater.repeat(history.revocations, (count) => bar.add(count));
  bar.end();
  const keys = await skipKeyVersions(run, history);
  const advanced = await advanceCrls(run);
  const bridged = await bridgedLogins(run, history);
  const failed = [...run.failures.reasons].map(([path, reason]) => ({
    kind: "revocation",
    path,
    time: backupTime,
    remedy: `Reconcile again, because this has failed: ${reason}`,
  }));
  const silences = history.silences.map(({ source, time, message, isLoss }) => ({
    kind: "no records",
    path: source,
    time,
    remedy: isLoss
      ? `${message}. Find them, and reconcile again with all files. If they are gone, withdraw by hand what they may show, and run: strongroom operator raft hold done ${shellQuoted(source)}`
      : `${message}. If it served requests later, find those records, and reconcile again with all files`,
    ...(isLoss && { loss: isLoss }),
  }));
  const listed = (hold["tasks"] ?? []) as readonly Task[];
  const { found, absent } = await writeTasks(api, history, { backupTime, restoreTime }, heads);
  const lost = hold["reconcile_time"] ? withLateNotes(found, listed) : found;
  if (hold["snapshot_had_join_token"] && !lost.some(({ path }) => path === JOIN_TOKEN))
    lost.push({ kind: "access", path: JOIN_TOKEN, time: backupTime, remedy: MAY_HAVE_JOINED });
  // The cluster reopens a finished task if its time differs, so each lost request adds a millisecond.
  const reviewTime = isoOf(Date.parse(restoreTime) + history.writes.length + history.revocations.length);
  if (history.revocations.length > 0 || [...lost, ...bridged].some(({ kind }) => ACCESS_KINDS.includes(kind)))
    lost.push({ kind: "access", path: "since-restore", time: reviewTime, remedy: MAY_BE_USED + restoreTime });
  if (!history.isOrdered) lost.push({ kind: "withdrawn", path: "order", time: backupTime, remedy: UNORDERED });
  const followUps = repeater.followUps.map((task) => withMoveNote(history.moves, task));
  const writes = withKnownValues(lost, [...followUps, ...listed]);
  const tasks = [repeater.tasks, followUps, failed, keys, bridged, silences, writes].flat().sort(inOrder);
  const unlisted = Math.max(0, tasks.length - TASKS_SENT_MAX);
  const hasAllRecords = !history.silences.some(({ isLoss }) => isLoss);
  const isComplete = repeater.tasks.length + failed.length === 0 && hasAllRecords;
  const result = { backupTime, repeated: repeater.repeated, advanced, tasks, isComplete };
  if (isPlan) return { ...result, open: tasks, taskCount: tasks.length };
  const settled = listed.filter(wasExamined(history, backupTime, absent));
  const findings = { tasks: tasks.slice(0, TASKS_SENT_MAX), settled, unlisted, all_records: hasAllRecords };
  await put(api, `${HOLD}/tasks`, findings);
  const after = (await api.call({ method: "GET", path: HOLD })).json?.data ?? {};
  return { ...result, taskCount: Number(after["task_count"]), open: after["tasks"] as readonly Task[] };
}

/** Further records can add a task before those that are done, or give a finished one a prefix. */
function withLateNotes(found: readonly Task[], listed: readonly Task[]): Task[] {
  const early = new Set(listed.flatMap(({ path, time, remedy }) => (remedy.includes(FOUND_LATE) ? [] : time + path)));
  return found.map((task) => (early.has(task.time + task.path) ? task : { ...task, remedy: task.remedy + FOUND_LATE }));
}

/** To repeat the write of a secret that a leaver has read would bring the known value back. */
function withKnownValues(lost: readonly Task[], others: readonly Task[]): readonly Task[] {
  const known = new Set(others.filter(({ remedy }) => remedy.includes(MAY_KNOW)).map(({ path }) => path));
  const isKnown = ({ path }: Task): boolean => known.has(path.replace(/^earlier-\d+:/, ""));
  return lost.map((task) => (isKnown(task) ? { ...task, remedy: `${task.remedy}. ${MAY_KNOW}` } : task));
}

/** Selects the earlier tasks that this run has looked into again. Those that it has not listed anew are settled. */
function wasExamined(history: History, backupTime: string, absent: ReadonlySet<string>): (task: Task) => boolean {
  const { revocations, keyVersions, silences, streams } = history;
  const tried = new Set(revocations.map(({ path, time }) => `${time} ${path}`));
  const hasAllRecords = !silences.some(({ isLoss }) => isLoss);
  return ({ kind, path, time }) => {
    // These failures concern the CRLs, which each run advances, or a transit key.
    if (kind === "revocation" && time === backupTime) return !path.includes("/keys/") || keyVersions.has(path);
    if (kind === "revocation") return tried.has(`${time} ${path}`);
    if (kind === "no records")
      return time === backupTime && (hasAllRecords || streams.has(path) || (path === "all nodes" && streams.size > 0));
    return (kind === "withdrawn" || kind === "deletion") && absent.has(path);
  };
}

/** Gives each transit key a version above those that clients have seen, so that no number gets a second meaning. */
async function skipKeyVersions({ api, isPlan, restoreTime, failures }: Run, { keyVersions }: History): Promise<Task[]> {
  const tasks: Task[] = [];
  for (const [path, { version, time }] of keyVersions) {
    await failures.attempt(path, async () => {
      const key = (await api.call({ method: "GET", path }, [404])).json?.data ?? {};
      const latest = Number(key["latest_version"] ?? 0);
      const reused = Object.entries(key["keys"] ?? {})
        .filter(([number, shown]) => Number(number) <= version && createdAt(shown) > restoreTime)
        .map(([number]) => number);
      const lostRanges = (key["lost_versions"] ?? []) as readonly (readonly number[])[];
      const wasSkipped = lostRanges.some(([, last]) => last === version);
      if (latest >= version && reused.length === 0 && !wasSkipped) return;
      const isFixed = key["imported_key"] === true && key["imported_key_allow_rotation"] !== true;
      if (!isPlan && !isFixed)
        await api.call({ method: "PUT", path: `${path}/skip`, body: JSON.stringify({ version }) }, [404]);
      const remedy = isFixed
        ? `Import its versions up to ${version} again, in their order`
        : `The versions after the backup, up to ${version}, are lost: encrypt or sign their data again, or restore a backup of the key`;
      const twice = reused.length === 0 ? "" : `. These numbers were given again since: ${reused.join(", ")}`;
      tasks.push({ kind: "key", path, time, remedy: remedy + twice });
    });
  }
  return tasks;
}

/** Comes after the revocations, because verifiers replace their CRLs with these. Returns the mounts. */
async function advanceCrls({ api, isPlan, failures }: Run): Promise<readonly string[]> {
  const { items, unread } = await inventoryOf(api, new Selection(), () => false);
  for (const [path, reason] of unread) failures.reasons.set(path, reason);
  const mounts = [...items.values()]
    .filter(({ body }) => body["type"] === "pki")
    .map(({ namespace, name }) => `${namespace}${name}/`);
  for (const mount of isPlan ? [] : mounts) await failures.attempt(mount, () => put(api, `${mount}crl/advance`, {}));
  return mounts.filter((mount) => !failures.reasons.has(mount));
}

/**
 * Ends the learned credentials that the old server has deleted, by the comparison that a hold delays. The tasks stay, because no
 * record names a destroyed secret ID that the backup lacks.
 */
async function bridgedLogins(
  { api, isPlan, restoreTime: time, failures }: Run,
  { writes }: History,
): Promise<readonly Task[]> {
  const reply = await failures.attempt("sys/bridge", () => api.call({ method: "GET", path: "sys/bridge" }, [404]));
  const hasLost = (step: string): boolean => writes.some(({ path }) => path === `sys/bridge/${step}`);
  const mounts = ((reply?.json?.data?.["mounts"] ?? []) as readonly Record<"path" | "state", string>[]).filter(
    ({ path, state }) => /(?:^|\/)auth\//.test(path) && (state !== "closed" || hasLost("open")),
  );
  // After a close, the old server may have been cleaned of credentials that clients still use here.
  const compares = !isPlan && mounts.length > 0 && !hasLost("close");
  const result = compares ? await failures.attempt("sys/bridge", () => put(api, "sys/bridge/sync", {})) : undefined;
  const problems = (result?.["problems"] ?? {}) as Readonly<Record<string, readonly string[]>>;
  const remedyOf = (mount: string): string => (problems[mount]?.length === 0 ? MAY_BE_ASKED : MAY_BE_BRIDGED);
  return mounts.map(({ path }) => ({ kind: "withdrawn", path: `${path}login`, time, remedy: remedyOf(path) }));
}

/** A version of a symmetric key is shown as its time in seconds. */
function createdAt(shown: number | { readonly creation_time: string }): string {
  return isoOf(typeof shown === "object" ? shown.creation_time : shown * 1000 + 999);
}

function isoOf(time: unknown): string {
  return new Date(time as number | string).toISOString();
}
