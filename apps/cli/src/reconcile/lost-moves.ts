/** A task names a path as it was at its time. So what came before a move, a copy or the deletion of a secret must be done first. */
import type { LostWrite } from "./lost-writes.ts";
import type { Task } from "./recorded-request.ts";

/** More tasks of this kind would push withdrawn access off the cluster's list. */
export const ORDERED_MAX = 500;

export function deletesSecret({ kind, namedBy }: LostWrite): boolean {
  return kind === "deletion" && namedBy.includes("folder");
}

/** Makes a write a change of access, since those keep their order, if a move follows it. `moves` are sorted by time. */
export function placedAmong(moves: readonly LostWrite[], write: LostWrite): LostWrite {
  const follows = ({ time, path }: Task): boolean => time > write.time || (time === write.time && path !== write.path);
  const isInFolder =
    write.namedBy.includes("folder") || /sys\/(?:shares|expiring|mounts|namespaces)\//.test(write.path);
  const nextMove = 1 + moves.findIndex((move) => follows(move) && (isInFolder || move.renames.includes("mount")));
  if (nextMove === 0 && !(moves.length > 0 && deletesSecret(write))) return write;
  return { ...write, kind: ["withdrawn", "deletion"].includes(write.kind) ? "withdrawn" : "access", nextMove };
}

/** The replacement of a value follows all changes of access, and so all moves. */
export function withMoveNote(moves: readonly LostWrite[], task: Task): Task {
  const sourceOf = ({ path }: Task): string => /\/move(\/.*)/.exec(path)?.[1] ?? "";
  const move = task.kind === "password" && moves.find((at) => at.renames[0] && task.path.includes(sourceOf(at)));
  return move ? { ...task, remedy: `${task.remedy}. If ${move.path} has moved it, do that at its new path` } : task;
}
