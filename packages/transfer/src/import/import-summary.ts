/** The report of a complete move on one screen: the verdict, the decisions that are left, and what to check by hand. */
import { listed, reasonLines } from "../report.ts";
import { command } from "./settings.ts";

const GAPS_SHOWN = 5;
const CHECKS_SHOWN = 6;
/** Two lines of a terminal with 80 columns, after the indentation. */
const LINE_LENGTH_MAX = 158;

export interface Findings {
  readonly plans: boolean;
  /** The settings and secrets that are equal at both ends. A plan counts those that it would copy or compare. */
  readonly count: number;
  /** The reasons of the open gaps, by path. */
  readonly gaps: ReadonlyMap<string, string>;
  /** What the import changes for this cluster's administrators, in sentences. */
  readonly notices: readonly string[];
  /** The numbers of the things that only the whole report lists, by what has become of them. */
  readonly remarks: Readonly<Record<string, number>>;
}

/** Formats the summary of a complete move. With `isWhole`, no line is cut or left out. */
export function summaryText(findings: Findings, checklist: readonly string[], isWhole: boolean): string {
  const section = (title: string, lines: readonly string[], max: number): string =>
    isWhole ? listed(title, lines, lines.length) : listed(title, lines.map(clipped), max, "in the whole report");
  // More access is the gravest finding, so no other gap may push it off the screen.
  const gaps = [...findings.gaps].toSorted(([a], [b]) => Number(b.endsWith("/access")) - Number(a.endsWith("/access")));
  const remarks = Object.entries(findings.remarks).flatMap(([what, count]) => (count === 0 ? [] : `${count} ${what}`));
  return [
    `${verdictOf(findings)}\n`,
    section(`Mend each gap, or name it to \`${command("bridge", "dismiss")}\``, reasonLines(new Map(gaps)), GAPS_SHOWN),
    listed("This cluster's administrators", findings.notices),
    section("Not in the source's storage, so check it yourself", checklist, CHECKS_SHOWN),
    remarks.length === 0 || isWhole ? "" : `\nAlso in the whole report: ${remarks.join(", ")}.\n`,
  ].join("");
}

function verdictOf({ plans, count, gaps: { size } }: Findings): string {
  const [things, gaps] = [`${count} settings and secrets`, `${size || "no"} ${size > 1 ? "gaps" : "gap"}`];
  if (plans) return `The plan finds ${gaps} in ${things}.`;
  if (size > 0) return `Not ready for the cut-over: ${gaps}. ${things} are equal.`;
  return `No gap is left. ${things} are equal at both ends.\nIf the clients are cut off, seal the old server and run \`${command("cut-over")}\`.`;
}

function clipped(line: string): string {
  return line.length <= LINE_LENGTH_MAX ? line : `${line.slice(0, LINE_LENGTH_MAX - 1)}…`;
}
