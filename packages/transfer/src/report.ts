/** The plan and the result of a transfer, as text and as data. They show names, but never values. */

import { isComplete, type Outcome, type Plan } from "./copy-secrets.ts";
import type { LeftOut } from "./items.ts";

const SHOWN_MAX = 20;

/** Lays out rows below their headings. */
export type Table = (headings: readonly string[], rows: readonly (readonly string[])[]) => string;

export interface Report {
  readonly body: { readonly data: Readonly<Record<string, unknown>> };
  /** Each list has at most `max` lines or names. */
  readonly table: (max?: number) => string;
}

export interface PlanReport extends Report {
  /** True if it lists something that will fail. */
  readonly fails: boolean;
  /** The text to show before the work. It lacks the lists that the result repeats. */
  readonly preview: () => string;
}

/** `others` counts objects that the plan does not list. */
export function planReport(plan: Plan, table: Table, others: readonly Counts[] = []): PlanReport {
  const counts = [...others];
  for (const { mount, names, existing } of plan.mounts) {
    const kept = names.filter((name) => existing.has(name)).length;
    counts.push({ what: `secrets in ${mount.path}`, new: names.length - kept, existing: kept });
  }
  const failing = plan.unread;
  const rows = counts.map((row) => [row.what, `${row.new}`, `${row.existing}`]);
  const data = { plan: counts, will_fail: Object.fromEntries(failing), ...leftOutData(plan) };
  const preview = (max?: number): string =>
    table(["What", "New", "Existing"], rows) + listed("Will fail", reasonLines(failing), max);
  return { body: { data }, fails: failing.size > 0, table: (max) => preview(max) + leftOutText(plan, max), preview };
}

/** `reasons` says why a path is different. */
export function outcomeReport(
  planned: Plan,
  outcome: Outcome,
  complete: boolean = isComplete(planned, outcome),
  reasons?: ReadonlyMap<string, string>,
): Report {
  const { verified, unchanged, different, failed, warnings } = outcome;
  const plan = { ...planned, leftOut: [...planned.leftOut, ...outcome.lost] };
  const data = {
    complete,
    verified,
    unchanged,
    different,
    failed: Object.fromEntries(failed),
    ...leftOutData(plan),
    changed: Object.fromEntries(warnings),
  };
  const text = (max?: number): string =>
    [
      complete
        ? `${verified} settings and secrets are equal at both ends.\n`
        : `The copy is incomplete. ${verified} settings and secrets were verified, but not those below.\n`,
      unchanged === 0 ? "" : `Secrets that have not changed at either end since an earlier import: ${unchanged}.\n`,
      listed(
        "Different, and kept as they were",
        different.map((path) => (reasons?.has(path) ? `${path}: ${reasons.get(path)}` : path)),
        max,
      ),
      listed("Failed", reasonLines(failed), max),
      leftOutText(plan, max),
      listed("Changed on the way", reasonLines(warnings), max),
    ].join("");
  return { body: { data }, table: text };
}

/** Describes what stays behind in one line, with at most `namesMax` of its names. It may end with a command, so it has no full stop. */
function leftOutLine({ what, names, reason }: LeftOut, namesMax = Number.POSITIVE_INFINITY): string {
  const more = names.length > namesMax ? ` and ${names.length - namesMax} more (see -format=json)` : "";
  return `${what}: ${names.length === 0 ? "" : `${names.slice(0, namesMax).join(", ")}${more}. `}${reason}`;
}

function leftOutData({ leftOut, notExported = [] }: Plan): Readonly<Record<string, readonly string[]>> {
  return {
    left_out: leftOut.map((item) => leftOutLine(item)),
    not_exported: notExported.map((item) => leftOutLine(item)),
  };
}

/** Shows every kind, however many there are. */
function leftOutText({ leftOut, notExported = [] }: Plan, max: number = SHOWN_MAX): string {
  const [now = [], earlier = []] = [leftOut, notExported].map((all) => all.map((item) => leftOutLine(item, max)));
  return listed("Left out", now, now.length) + listed("Left out when the file was exported", earlier, earlier.length);
}

interface Counts {
  readonly what: string;
  readonly new: number;
  readonly existing: number;
}

export function reasonLines(reasons: ReadonlyMap<string, string>): string[] {
  return [...reasons].map(([path, reason]) => `${path}: ${reason}`);
}

/** Names come from another server, so their control characters do not reach the terminal. */
export function listed(
  title: string,
  items: readonly string[],
  max: number = SHOWN_MAX,
  rest = "(see -format=json)",
): string {
  if (items.length === 0) return "";
  const lines = items.slice(0, max).map((item) => `  ${item.replace(/\p{Cc}/gu, "\uFFFD")}\n`);
  const more = items.length > max ? `  and ${items.length - max} more ${rest}\n` : "";
  return `\n${title}:\n${lines.join("")}${more}`;
}
