/** The loads of `npm run bench -- distance --compare leases` as a table in Markdown. */
import { median } from "../median.ts";
import { markdownTable } from "../table.ts";

export interface Latency {
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface LoadRow {
  readonly nodes: number;
  /** `strongroom` for this tree, or `baseline`. */
  readonly subject: string;
  readonly leases: "off" | "on";
  /** Reads of secrets that the load does not write. */
  readonly quietRead: Latency;
  /** Reads of the secret whose write was acknowledged last. */
  readonly newestRead: Latency;
  readonly write: Latency;
  /** One pause of the machine decides the p99 of all writes, but only that of one round. */
  readonly roundsWriteP99Ms: readonly number[];
  /** The share of the time in which the cores were not idle. The proxies and the clients use them too. */
  readonly busyShare: number;
  readonly checkedReads: number;
  readonly staleReads: number;
  readonly failures: number;
}

const HEAD = [
  "nodes",
  "leases",
  "read of a secret that is not being written",
  "of the secret written last",
  "write",
  "its p99 in the median round",
  "cores busy",
  "stale reads",
  "failed requests",
];

/** Times are in milliseconds, and a pair is the median and the p99. */
export function leaseTable(rows: readonly LoadRow[]): string {
  const time = (ms: number): string => ms.toFixed(ms < 10 ? 1 : 0);
  const lines = rows.map((row) => [
    String(row.nodes),
    row.subject === "baseline" ? `${row.leases} (baseline)` : row.leases,
    ...[row.quietRead, row.newestRead, row.write].map(({ p50Ms, p99Ms }) => `${time(p50Ms)} / ${time(p99Ms)}`),
    time(median(row.roundsWriteP99Ms)),
    `${Math.round(row.busyShare * 100)} %`,
    `${row.staleReads} of ${row.checkedReads.toLocaleString("en")}`,
    String(row.failures),
  ]);
  return markdownTable(HEAD, lines);
}
