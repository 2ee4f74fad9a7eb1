import { withoutControls } from "../../../output/stream-output.ts";
import type { Task } from "../../../reconcile/recorded-request.ts";

const SHOWN_MAX = 100;

/** Lists what is still to be done about a restore. `count` includes the tasks that `tasks` lacks. */
export function tasksText(tasks: readonly Task[], count: number): string {
  if (count === 0) return "";
  const shown = tasks.slice(0, SHOWN_MAX);
  const lines = shown.flatMap(({ kind, path, time, remedy }) => [`  ${kind}: ${path} (${time})`, `      ${remedy}`]);
  const more = count > shown.length ? [`  and ${count - shown.length} more (see -format=json)`] : [];
  return `\nStill to do:\n${[...lines, ...more].map((line) => `${withoutControls(line)}\n`).join("")}`;
}

export const RECONCILE_NEXT =
  "Access that was withdrawn after this state works again, until you run: strongroom operator raft hold reconcile AUDIT_FILES";
