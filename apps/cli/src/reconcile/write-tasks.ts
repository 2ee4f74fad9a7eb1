/** Turns lost writes into tasks, and leaves out the deletions of objects that the restored cluster lacks. */
import type { AuditHeads } from "@strongroom/audit";
import type { PacedApi } from "@strongroom/transfer";
import type { History } from "./history.ts";
import type { LostWrite, Renamable } from "./lost-writes.ts";
import type { Task } from "./recorded-request.ts";
import { mayHaveRenamed } from "./renames.ts";
import { isWithinMount } from "./revocations.ts";

const MAY_BE_BACK =
  "It may be back after an earlier task, under another name, or as a converted share: delete it if it exists";
const WITHDRAW_FIRST =
  "It was changed again later: withdraw now what its changes withdrew, and grant only at its last task, by any path. Create a missing group without members";
const COPY_FIRST =
  "It was written again later. If one of its writes took a value from another secret, repeat that now, before a task replaces the value";
const IN_DOUBT = ". The backup may have it: check first";
const VALUES_FIRST = ". If it lets anyone new read a secret, first repeat the earlier writes of that secret below";
const MAY_BE_MISSED =
  "A mount may have moved, and revocations and lost key versions are applied at their recorded paths. Move it there, reconcile again, and repeat its revocations by prefix";
const MAY_BE_REWRITTEN =
  "One node has written it and another has deleted it, in an unknown order: see whether it should exist";
const GRANTING = /(?:^|[/:])(?:sys\/polic|auth\/|identity\/(?:group|entity\/|membership)|viewer:|editor:)/;
const BY_SHARER =
  ". Leave it to that client, since a share ends with a timed membership that allowed it. If they cannot, repeat it only if their right to share was permanent, and otherwise only what it withdrew";
const MAY_HAVE_LAPSED = ". If it may have lapsed since the backup, delete it first, which ends all that it had allowed";
const MAY_BE_TIMED = ". If a removed member is in temporary_members, delete identity/membership/GROUP_ID/ENTITY_ID too";
const PROTECT =
  "Set the folder's latest approvers with one `strongroom kv protect`. Run `kv unprotect` only if it should have none";
/** Release 0.5.0 has ended a share by deleting such a policy, which the restored cluster has converted. */
const FORMER_SHARE = /\/share\/[^/]{1,99}-(?:viewer|editor|approver)-\w{8}$/;

/** Returns the tasks for lost writes and renames. `absent` has the deleted paths that exist here under no name. */
export async function writeTasks(
  api: PacedApi,
  history: History,
  { backupTime, restoreTime }: Readonly<Record<"backupTime" | "restoreTime", string>>,
  heads: AuditHeads,
): Promise<{ found: Task[]; absent: ReadonlySet<string> }> {
  const { writes, revocations, keyVersions } = history;
  const renamed = new Set(history.renamed);
  for (const kind of new Set<Renamable>(["mount", ...writes.flatMap(({ namedBy }) => namedBy)]))
    if (await mayHaveRenamed(api, kind, restoreTime, heads)) renamed.add(kind);
  const lost: Task[] = [];
  if (renamed.has("mount") && (keyVersions.size > 0 || revocations.some(isWithinMount)))
    lost.push({ kind: "withdrawn", path: "sys/remount", time: restoreTime, remedy: MAY_BE_MISSED });
  const absent = new Set<string>();
  const byPath = Map.groupBy(writes, ({ path }) => path);
  const byName = Map.groupBy(writes, ({ path }) => nameIn(path));
  for (const write of writes) {
    const { isCheckable, mayBeRewritten, namedBy, path, time, firstTime = time, remedy } = write;
    const isAbsent = isCheckable && (await isMissing(api, path));
    const kind = await kindOf(api, write, renamed.has("mount"));
    // The cluster marks all tasks of a path as done at once.
    const label = byPath.get(path)?.some((other) => other.time > time) ? `earlier-${Date.parse(time)}:` : "";
    const note = timedNoteOf(path, isCheckable);
    const version = write.kind === "write" ? undefined : keyVersions.get(path)?.version;
    const skip = version ? `. Before any new key gets this name, write version=${version} to ${path}/skip` : "";
    const task = { kind, path: label + path, time, remedy: remedy + note + skip };
    const mayBeCreated = isAbsent && byName.get(nameIn(path))?.some((one) => !one.isCheckable && one.time <= time);
    if (!isAbsent) lost.push(task);
    else if (mayBeCreated || FORMER_SHARE.test(task.path) || namedBy.some((kind) => renamed.has(kind)))
      lost.push({ ...task, remedy: MAY_BE_BACK });
    else absent.add(task.path);
    if (!absent.has(task.path) && firstTime < time && changesGrants(kind, path))
      lost.push({ kind, path: `first:${task.path}`, time: firstTime, remedy: WITHDRAW_FIRST + note });
    if (isAbsent && mayBeRewritten) lost.push({ ...task, kind: "write", remedy: MAY_BE_REWRITTEN });
  }
  lost.push(...earlyCopies(writes));
  const [firstValue] = writes.flatMap((one) => (one.isSecret && one.kind === "write" && one.firstTime) || []).sort();
  const early = new Set(
    writes.flatMap(({ time, firstTime = time }) => (firstTime > backupTime ? [] : [firstTime, time])),
  );
  const noteOf = ({ time }: Task): string => (early.has(time) ? IN_DOUBT : "");
  return { found: lost.map((task) => ({ ...task, remedy: remedyOf(task, firstValue) + noteOf(task) })), absent };
}

/** A role that the backup lacks gives nothing, and its task must follow that of its engine. After a move, it may be elsewhere. */
async function kindOf(api: PacedApi, { kind, restricted }: LostWrite, hasMoved: boolean): Promise<string> {
  if (restricted === undefined || (!hasMoved && (await isMissing(api, restricted)))) return kind;
  return { write: "access", deletion: "withdrawn" }[kind] ?? kind;
}

async function isMissing(api: PacedApi, path: string): Promise<boolean> {
  const { status } = await api.send({ method: "GET", path });
  return status === 404 || (status === 400 && /(?:^|\/)sys\/(?:auth|mounts)\//.test(path));
}

/** A task stands at the last write of its secret. By then, another task may have replaced the only version of a value that it needs. */
function earlyCopies(writes: readonly LostWrite[]): Task[] {
  const secrets = writes.filter(({ isSecret }) => isSecret);
  const times = [...new Set(secrets.map(({ time }) => time))].sort();
  const previous = new Map(times.map((time, at) => [time, times[at - 1]]));
  return secrets.flatMap(({ kind, path, time, firstTime = time }) =>
    firstTime < (previous.get(time) ?? "")
      ? { kind, path: `earlier-${Date.parse(firstTime)}:${path}`, time: firstTime, remedy: COPY_FIRST }
      : [],
  );
}

/** `firstValue` is the time of the first write of a secret whose task follows those of access. */
function remedyOf({ kind, path, time, remedy }: Task, firstValue: string | undefined): string {
  if (/(?:^|[/:])sys\/shares\//.test(path) && path.includes("/approver:")) return PROTECT;
  return firstValue && firstValue < time && changesGrants(kind, path) ? remedy + VALUES_FIRST : remedy;
}

/** The records show neither the end of a timed membership, nor what has ended with it. */
function timedNoteOf(path: string, isDeletion: boolean): string {
  if (isDeletion) return "";
  if (/(?:^|\/)sys\/shares\//.test(path)) return BY_SHARER;
  if (/(?:^|\/)identity\/group(?:\/|$)/.test(path)) return MAY_BE_TIMED;
  return /(?:^|\/)identity\/membership\//.test(path) ? MAY_HAVE_LAPSED : "";
}

function changesGrants(kind: string, path: string): boolean {
  return (kind === "access" || kind === "withdrawn") && !path.startsWith("first:") && GRANTING.test(path);
}

/** The part that all paths of one object share: `db` for `secret/data/db` and `secret/metadata/db`, and the folder for a share. */
function nameIn(path: string): string | undefined {
  const [object = ""] = path.toLowerCase().split(/\/(?:viewer|editor|approver):/);
  return object.split("/").findLast(Boolean);
}
