/** The result of `npm run bench -- deployment` in Markdown. */
import { keyExchangesText, multiples, type Row, ratioText, TITLES } from "./contest.ts";
import { markdownTable } from "./table.ts";

export type State = "just started" | "rested";

/** An instance counts as one request, and `work` is the cluster's state. */
export interface DeploymentRow extends Row {
  /** The resident memory of the largest node before a round. */
  readonly idleMib: number;
  /** The reads of a round that failed and were sent again. */
  readonly retries: number;
}

export interface DeploymentResult
  extends Readonly<Record<"instances" | "starts" | "rounds" | "rest" | "warm-up", number>> {
  readonly keyExchanges: Readonly<Record<string, string>>;
  readonly rows: readonly DeploymentRow[];
}

export function deploymentTable({ instances, rows, keyExchanges, ...pace }: DeploymentResult): string {
  const table = markdownTable(
    [
      "cluster",
      "product",
      `seconds for ${instances}`,
      "CPU ms for one",
      "of the busiest node",
      "idle MiB",
      "repeated reads",
      "failed instances",
    ],
    rows.map((row) => [
      row.work,
      TITLES[row.subject] ?? row.subject,
      ...[instances / row.perSecond, row.serverCpuUs / 1000, row.busiestCpuUs / 1000].map((value) => value.toFixed(1)),
      row.idleMib,
      row.retries,
      row.failures,
    ]),
  );
  const ratios = multiples(rows).map(({ work, throughput }) => `${work} ${ratioText(throughput)}`);
  return `${table}

- Multiple of the faster peer's rate: ${ratios.join(", ")}.
- Rounds: ${pace.starts} on new clusters, and ${pace.rounds} after ${pace["warm-up"]} s of warm-up, each after a rest of at least ${pace.rest} s.
- Key exchange: ${keyExchangesText(keyExchanges)}.`;
}

export function deploymentHeadline({ instances, rows }: DeploymentResult): string {
  const seconds = (state: State, isOwn: boolean): string => {
    const chosen = rows.filter(({ work, subject }) => work === state && (subject === "strongroom") === isOwn);
    return (instances / Math.max(...chosen.map(({ perSecond }) => perSecond))).toFixed(1);
  };
  const both = (state: State): string => `${seconds(state, true)} s against ${seconds(state, false)} s`;
  return `- When ${instances} instances each log in and read three secrets, a quiet cluster takes ${both("rested")}.
  One that has just started takes ${both("just started")}.`;
}
