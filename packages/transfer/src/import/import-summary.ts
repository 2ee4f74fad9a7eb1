/** The report of a complete move on one screen: the verdict, the decisions that are left, and what to check by hand. */
import { listed, reasonLines } from "../report.ts";
import { MADE_HERE } from "./made-here.ts";
import { command } from "./settings.ts";

const GAPS_SHOWN = 5;
const CHECKS_SHOWN = 6;

export const MAKES_ROOM = "What `setup` has made here";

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

interface Surroundings {
  /** What no storage holds. */
  readonly checklist: readonly string[];
  /** What clients will notice after the cut-over. */
  readonly notes: readonly string[];
  /** The address of the source, if the operator has still to start the cut-over. */
  readonly source: string | undefined;
}

/** Formats the summary of a complete move. With `isWhole`, no line is left out. */
export function summaryText(findings: Findings, { checklist, notes, source }: Surroundings, isWhole: boolean): string {
  const section = (title: string, lines: readonly string[], max: number): string =>
    listed(title, lines, isWhole ? lines.length : max, "in the whole report");
  const gaps = [...findings.gaps].toSorted(([a], [b]) => rankOf(a) - rankOf(b));
  const remarks = Object.entries(findings.remarks).flatMap(([what, count]) => (count === 0 ? [] : `${count} ${what}`));
  return [
    `${verdictOf(findings, source)}\n`,
    section(`Mend each gap, or name it to \`${command("bridge", "dismiss")}\``, reasonLines(new Map(gaps)), GAPS_SHOWN),
    listed(MAKES_ROOM, findings.notices),
    listed("Different after the move", notes),
    section("Not in the source's storage, so check it yourself", checklist, CHECKS_SHOWN),
    remarks.length === 0 || isWhole ? "" : `\nAlso in the whole report: ${remarks.join(", ")}.\n`,
  ].join("");
}

/** No gap may push a graver one off the screen. More access is the gravest, and a rehearsal leaves many harmless objects. */
function rankOf(gap: string): number {
  if (gap.endsWith("/access")) return 0;
  return gap.endsWith(MADE_HERE) ? 2 : 1;
}

function verdictOf({ plans, count, gaps: { size } }: Findings, source: string | undefined): string {
  const [things, gaps] = [`${count} settings and secrets`, `${size || "no"} ${size > 1 ? "gaps" : "gap"}`];
  if (plans) return `The plan finds ${gaps} in ${things}.`;
  if (size > 0) return `Not ready for the cut-over: ${gaps}. ${things} are equal.`;
  const next =
    source === undefined ? "" : `\nTo switch, cut off the clients and run \`${command("cut-over", source)}\`.`;
  return `No gap is left. ${things} are equal at both ends.${next}`;
}
