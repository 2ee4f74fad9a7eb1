/** A task names a path as it was at its time. So what came before a move or a copy must be done first. */
import type { LostWrite } from "./lost-writes.ts";
import type { Task } from "./recorded-request.ts";

/** More tasks of this kind would push withdrawn access off the cluster's list. */
export const ORDERED_MAX = 500;
const SHARE = /(?:^|\/)sys\/shares\//;
const MOUNT = /(?:^|\/)sys\/mounts\//;
const MARK = /(?:^|\/)sys\/expiring\//;

/** True for the deletion of a secret or an engine, a change of a secret's settings or marks, and a new share, which must not open a replaced value. */
export function countsAsMove({ kind, namedBy, isSetting, path }: LostWrite): boolean {
  if (isSetting || MARK.test(path)) return true;
  return kind === "deletion" ? namedBy.includes("folder") || MOUNT.test(path) : kind === "access" && SHARE.test(path);
}

/** Makes a write a change of access, since those keep their order, if a move follows it. `moves` are sorted by time. */
export function placedAmong(moves: readonly LostWrite[], write: LostWrite): LostWrite {
  const follows = ({ time, path }: Task): boolean => time > write.time || (time === write.time && path !== write.path);
  const isInFolder =
    write.isSecret || write.namedBy.includes("folder") || /sys\/(?:expiring|mounts|namespaces)\//.test(write.path);
  // The changes of one share stay one task unless its folder moves, so that no ended share is given again. So do a mount's.
  const concerns = (move: LostWrite): boolean =>
    SHARE.test(write.path)
      ? move.renames.length > 0 && (write.path.includes(sourceOf(move)) || write.path.includes("/approver:"))
      : (isInFolder && !(MOUNT.test(write.path) && move.path === write.path)) || move.renames.includes("mount");
  const nextMove = 1 + moves.findIndex((move) => follows(move) && concerns(move));
  if (nextMove === 0 && !(moves.length > 0 && countsAsMove(write))) return write;
  return { ...write, kind: ["withdrawn", "deletion"].includes(write.kind) ? "withdrawn" : "access", nextMove };
}

/** The replacement of a value follows all changes of access, and so all moves. */
export function withMoveNote(moves: readonly LostWrite[], task: Task): Task {
  const move = task.kind === "password" && moves.find((at) => at.renames[0] && task.path.includes(sourceOf(at)));
  return move ? { ...task, remedy: `${task.remedy}. If ${move.path} has moved it, do that at its new path` } : task;
}

/** Returns the moved path below its mount, or "" if a whole mount has moved. */
function sourceOf({ path }: Task): string {
  return /\/move(\/.*)/.exec(path)?.[1] ?? "";
}
