/** The result of `npm run bench -- cpu` as a table in Markdown. */
import { type Row, rowOf } from "./contest.ts";
import { median } from "./median.ts";
import { markdownTable } from "./table.ts";

const REFERENCES = { baseline: "the baseline", openbao: "OpenBao" };

/** A time is the median of the rounds. A share compares the same rounds, and has their median and range. */
export function cpuTable(rows: readonly Row[]): string {
  const works = Map.groupBy(rows, ({ work, clients }) =>
    work === "idle" ? "an idle second" : `${work}, ${clients === 1 ? "one client" : `${clients} clients`}`,
  );
  const references = Object.entries(REFERENCES).filter(([name]) => rows.some(({ subject }) => subject === name));
  const lines = [...works].map(([name, [first]]) => {
    const of = (subject: string): Row | undefined => first && rowOf(rows, subject, first.work, first.clients);
    const others = references.map(([subject]) => of(subject));
    const compared = (row: Row | undefined): string[] => [time(row), ...others.map((other) => share(row, other))];
    return [name, ...compared(of("strongroom")), ...compared(of("leases")), ...others.map(time)];
  });
  const shares = references.map(([, title]) => `share of ${title}'s`);
  const times = references.map(([, title]) => `${title}, µs`);
  return markdownTable(["work", "µs", ...shares, "with leases, µs", ...shares, ...times], lines);
}

function time(row: Row | undefined): string {
  return row === undefined ? "–" : Math.round(row.serverCpuUs).toLocaleString("en");
}

function share(row: Row | undefined, other: Row | undefined): string {
  if (row === undefined || other === undefined) return "–";
  const shares = row.rounds.map(({ serverCpuUs }, i) => serverCpuUs / (other.rounds[i]?.serverCpuUs ?? Number.NaN));
  return `${median(shares).toFixed(2)} (${Math.min(...shares).toFixed(2)}–${Math.max(...shares).toFixed(2)})`;
}
