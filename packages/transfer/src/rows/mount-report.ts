/** The table of a complete move, which says for each mount what was proven, copied or left, and the gaps that follow from it. */
import type { Gap } from "../import/gaps.ts";
import { listed, type Report, type Table } from "../report.ts";
import type { Left, Tally } from "./tally.ts";

/** Up to this number, each thing with a path is a gap of its own. */
const SINGLE_GAPS_MAX = 20;
const NAMES_SHOWN = 5;
const ALL = Number.POSITIVE_INFINITY;

type Tallies = ReadonlyMap<string, Tally>;

/** Adds the table to the report of a plan or of an import. */
export function withMounts(
  report: Report,
  { tallies, outdated }: { readonly tallies: Tallies; readonly outdated: string | undefined },
  { table, plans }: { readonly table: Table; readonly plans: boolean },
): Report {
  const rows = rowsOf(tallies);
  const left = sorted(tallies).flatMap(([mount, { reasons }]) =>
    [...reasons.values()].map((each) => ({ mount, ...each })),
  );
  const data = {
    ...report.body.data,
    mounts: rows,
    left: left.map(({ isGap, ...rest }) => ({ ...rest, gap: isGap })),
    notes: notesOf(tallies),
    ...(!plans && { snapshot_outdated: outdated ?? null }),
  };
  const lines = (isGap: boolean): string[] =>
    left.filter((each) => each.isGap === isGap).map((each) => `${each.mount} ${sentenceOf(each)}`);
  const cells = rows.map(({ mount, what, proven, copied, left: count }) =>
    [mount, what, ...(plans ? [proven + copied] : [proven, copied]), count].map((cell) =>
      `${cell}`.replace(/\p{Cc}/gu, "\uFFFD"),
    ),
  );
  const text = (max?: number): string =>
    [
      report.table(max),
      "\n",
      table(["Mount", "What", ...(plans ? ["To copy"] : ["Proven", "Copied"]), "Left"], cells),
      listed("Left", lines(false), ALL),
      listed("Left, and a gap", lines(true), ALL),
    ].join("");
  return { body: { data }, table: text };
}

export function notesOf(tallies: Tallies): readonly string[] {
  return [...new Set([...tallies.values()].flatMap((tally) => [...tally.notes]))];
}

/** Returns one line for each mount, which the destination keeps with the move. */
export function proofLines(tallies: Tallies): string[] {
  return [...Map.groupBy(rowsOf(tallies), ({ mount }) => mount)].map(([mount, rows]) => {
    const parts = rows.map(
      ({ what, proven, copied, left }) => `${what} ${proven} proven, ${copied} copied, ${left} left`,
    );
    return `${mount}: ${parts.join("; ")}`;
  });
}

/** A gap has the path of its object. Many objects of one kind, and those without a path, share one gap. */
export function gapsOf(tallies: Tallies): Gap[] {
  return [...tallies].flatMap(([mount, { reasons }]) =>
    [...reasons.values()].flatMap((left): Gap[] => {
      const { what, names, count, reason, isGap } = left;
      if (!isGap) return [];
      const isSingle =
        count <= SINGLE_GAPS_MAX && new Set(names).size === count && names.every((name) => name.startsWith(mount));
      if (isSingle)
        return names.map((path) => ({ path, reason: `It is one of the ${what} that were left: ${reason}.` }));
      const hasOneName = names.every((name) => name === names[0] && name.startsWith(mount));
      return [{ path: (hasOneName && names[0]) || mount + what.replaceAll(" ", "-"), reason: sentenceOf(left) }];
    }),
  );
}

function sentenceOf({ what, count, reason, names }: Left): string {
  const distinct = [...new Set(names)];
  const more = distinct.length > NAMES_SHOWN ? ", …" : "";
  return `${what} (${count}): ${reason}${names.length === 0 ? "" : ` (${distinct.slice(0, NAMES_SHOWN).join(", ")}${more})`}.`;
}

function rowsOf(tallies: Tallies) {
  return sorted(tallies).flatMap(([mount, { counts }]) =>
    [...counts].map(([what, each]) => ({ mount, what, ...each })),
  );
}

function sorted(tallies: Tallies): (readonly [string, Tally])[] {
  return [...tallies].sort(([a], [b]) => (a < b ? -1 : 1));
}
