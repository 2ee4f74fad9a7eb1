import { withoutControls } from "../../../output/stream-output.ts";
import type { Task } from "../../../reconcile/recorded-request.ts";

/** Lists what is still to be done about a restore. `count` includes the tasks that `tasks` lacks. */
export function tasksText(tasks: readonly Task[], count: number): string {
  if (count === 0) return "";
  const lines = tasks.flatMap(({ kind, path, time, remedy }) => [`  ${kind}: ${path} (${time})`, `      ${remedy}`]);
  // A task of the kind "unlisted" stands for all the others, and has their number in its remedy.
  const hasMore = count > tasks.length && tasks.every(({ kind }) => kind !== "unlisted");
  const more = hasMore ? [`  and ${count - tasks.length} more`] : [];
  return `\nStill to do:\n${[...lines, ...more].map((line) => `${withoutControls(line)}\n`).join("")}`;
}

export const RECONCILE_NEXT =
  "Access that was withdrawn after this state works again, until you run: strongroom operator raft hold reconcile";

export const RELEASE_NEXT =
  "The new cluster revokes and rotates nothing until you run: strongroom operator raft hold release (for a test copy, with -copy)";
