/** The result of `npm run bench -- cpu` as a table in Markdown. */
import { type Row, rowOf } from "./contest.ts";
import { median } from "./median.ts";

const HEAD = [
  "work",
  "baseline, µs",
  "µs",
  "share of the baseline's",
  "of OpenBao's",
  "with leases, µs",
  "share of the baseline's",
  "of OpenBao's",
  "OpenBao, µs",
];

/** A time is the median of the rounds. A share compares the same rounds, and has their median and range. */
export function cpuTable(rows: readonly Row[]): string {
  const works = Map.groupBy(rows, ({ work, clients }) =>
    work === "idle" ? "an idle second" : `${work}, ${clients === 1 ? "one client" : `${clients} clients`}`,
  );
  const lines = [...works].map(([name, [first]]) => {
    const [baseline, own, leases, bao] = ["baseline", "strongroom", "leases", "openbao"].map(
      (subject) => first && rowOf(rows, subject, first.work, first.clients),
    );
    const compared = (row: Row | undefined): string[] => [time(row), share(row, baseline), share(row, bao)];
    return [name, time(baseline), ...compared(own), ...compared(leases), time(bao)];
  });
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [line(HEAD), `|${"---|".repeat(HEAD.length)}`, ...lines.map(line)].join("\n");
}

function time(row: Row | undefined): string {
  return row === undefined ? "–" : Math.round(row.serverCpuUs).toLocaleString("en");
}

function share(row: Row | undefined, other: Row | undefined): string {
  if (row === undefined || other === undefined) return "–";
  const shares = row.rounds.map(({ serverCpuUs }, i) => serverCpuUs / (other.rounds[i]?.serverCpuUs ?? Number.NaN));
  return `${median(shares).toFixed(2)} (${Math.min(...shares).toFixed(2)}–${Math.max(...shares).toFixed(2)})`;
}
