/**
 * Writes the figures of `bench/results` into the pages, between the comments that name each result. A table
 * whose results are not of the page's release or processor says so.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { ArchiveFigures } from "./backup-archive.ts";
import { chartOf } from "./chart.ts";
import { type CompanyResult, companyTable } from "./company/table.ts";
import { multiples, type Row, ratioText, rowOf } from "./contest.ts";
import { cpuTable } from "./cpu-table.ts";
import { type DeploymentResult, deploymentHeadline, deploymentTable } from "./deployment-table.ts";
import { type LoadRow, leaseTable } from "./distance/lease-table.ts";
import type { PauseRow } from "./distance/read-leases.ts";
import { type FleetRun, summaryOf } from "./fleet/run.ts";
import {
  BUSY_CLIENTS,
  behindTable,
  CLIENTS,
  type KindsResult,
  kindsHeadline,
  kindsSummary,
  ranking,
  ratesTable,
} from "./kinds/tables.ts";
import type { Machine } from "./machine.ts";
import { median } from "./median.ts";
import { type StartResult, startResultTable } from "./start-table.ts";
import { markdownTable as table } from "./table.ts";

type Cell = string | number;
type Figures<K extends string> = Readonly<Record<K, number>>;
type Latency = Figures<"p50Ms" | "p99Ms">;
type TenantRun = Figures<"size" | "p99Ms"> & { scenario: string; peaksMib: number[]; failures: string[] };

const root = resolve(import.meta.dirname, "../..");
const PAGES = ["README.md", "docs/reference/performance.md", "bench/results/README.md"].map((name) =>
  resolve(root, name),
);
const { machine, ...kinds } = parse<KindsResult>("kinds");
/** A sentence for each result of another release or machine in the block that is being written. */
const remarks: string[] = [];

const BLOCKS: Readonly<Record<string, () => string>> = {
  machine: () =>
    `Unless a table says otherwise, the figures are from ${machine.cores} virtual cores (${machine.cpu}) with Node ${machine.node.slice(1)}.`,
  headline: () => `${kindsHeadline(kinds)}\n${deploymentHeadline(result<DeploymentResult>("deployment"))}`,
  kinds: () => kindsSummary(kinds),
  behind: () => behindTable(kinds),
  rates: () => ratesTable(kinds, CLIENTS[1]),
  busy: () => ratesTable(kinds, BUSY_CLIENTS),
  deployment: () => deploymentTable(result<DeploymentResult>("deployment")),
  start: () => deploymentHeadline(result<DeploymentResult>("deployment")),
  plugins: () => pluginsTable(result<{ rows: readonly Row[] }>("plugins").rows),
  budgets: () =>
    table(
      ["load", "copies", "p99 ms of the other tenant", "its failed requests", "peak MiB of a node"],
      tenantRuns("budgets-stored").map((run) => [
        run.scenario,
        run.size,
        run.p99Ms,
        run.failures.length,
        Math.max(...run.peaksMib),
      ]),
    ),
  tenants: () =>
    table(
      [
        "loads",
        "runs",
        "p99 ms of the other tenant, median run",
        "worst run",
        "its failed requests",
        "peak MiB of a node",
      ],
      Object.entries({
        floods: tenantRuns("budgets"),
        "stored data": tenantRuns("budgets-stored"),
        "both, on nodes that have just started": tenantRuns("budgets-restarted"),
      }).map(([loads, runs]) => [
        loads,
        runs.length,
        median(runs.map(({ p99Ms }) => p99Ms)),
        Math.max(...runs.map(({ p99Ms }) => p99Ms)),
        runs.flatMap(({ failures }) => failures).length,
        Math.max(...runs.flatMap(({ peaksMib }) => peaksMib)),
      ]),
    ),
  company: () => companyTable(result<CompanyResult>("company")),
  move() {
    type Move = Figures<"firstSeconds" | "pauseSeconds" | "peakMib"> & {
      readonly company: Figures<"secrets" | "entities" | "tokens">;
    };
    return table(
      ["secrets", "entities", "tokens", "first import s", "pause of the clients s", "peak MiB of the command"],
      result<{ figures: readonly Move[] }>("move").figures.map(({ company, ...move }) => [
        company.secrets,
        company.entities,
        company.tokens,
        move.firstSeconds,
        move.pauseSeconds,
        move.peakMib,
      ]),
    );
  },
  cpu: () => cpuTable(withoutBaseline(result<{ rows: readonly Row[] }>("cpu").rows)),
  distance() {
    type Peer = { readonly write: Latency; readonly read: Latency; readonly staleShare: number };
    const { settings } = result<{ settings: readonly (Figures<"nodes" | "delayMs"> & { peers: Peer[] })[] }>(
      "distance",
    );
    return table(
      ["nodes", "delay ms", "write", "OpenBao's", "read", "OpenBao's", "stale reads", "OpenBao's"],
      settings.map(({ nodes, delayMs, peers }) => [
        nodes,
        delayMs,
        ...peers.map(({ write }) => write.p50Ms),
        ...peers.map(({ read }) => read.p50Ms),
        ...peers.map(({ staleShare }) => `${Math.round(100 * staleShare)} %`),
      ]),
    );
  },
  leases() {
    type Result = { loads: readonly LoadRow[]; pauses: readonly PauseRow[] };
    const { loads, pauses } = result<Result>("distance-leases");
    const rows = pauses.map(({ stopped, leases, pausesMs }) => [
      stopped,
      leases,
      Math.min(...pausesMs),
      Math.max(...pausesMs),
    ]);
    const head = ["node that stops responding", "leases", "shortest pause of writes, ms", "longest of three"];
    return `${leaseTable(withoutBaseline(loads))}\n\n${table(head, rows)}`;
  },
  deletions: () => table(["request", "ms"], result<{ figures: readonly (readonly Cell[])[] }>("deletions").figures),
  failover() {
    type Failover = Figures<"minMs" | "medianMs" | "maxMs" | "lost"> & { readonly gapsMs: readonly number[] };
    const { gapsMs, minMs, medianMs, maxMs, lost } = result<Failover>("failover-default");
    const head = ["kills", "shortest ms", "median ms", "longest ms", "acknowledged writes lost"];
    return table(head, [[gapsMs.length, minMs, medianMs, maxMs, lost]]);
  },
  restart: () => startResultTable(result<StartResult>("start")),
  memory() {
    const { rows } = result<{ rows: readonly (Figures<"residentMib" | "peakMib"> & { state: string })[] }>("memory");
    const { verdicts } = result<{ verdicts: readonly (readonly { quarters: number[] }[])[] }>("soak");
    const most = (state: string, figure: "residentMib" | "peakMib" = "residentMib"): number =>
      Math.max(...rows.filter((row) => row.state === state).map((row) => row[figure]));
    return table(
      ["state", "resident MiB"],
      [
        ["a minute after the start", most("started")],
        ["at the peak of large writes", most("large writes", "peakMib")],
        ["a minute after them", most("idle again")],
        ["during an hour of load, from the sources", Math.max(...(verdicts[0]?.[0]?.quarters ?? []))],
      ],
    );
  },
  fleet() {
    const { runs } = result<{ runs?: readonly (FleetRun & { name: string })[] }>("fleet");
    const own = runs?.find(({ name }) => name === "strongroom");
    if (own === undefined) return "No figures are recorded yet.";
    const text = (value: number): Cell => (value < 100 ? value.toPrecision(3) : value);
    return table(
      ["figure", "value"],
      Object.entries(summaryOf(own)).map(([figure, value]) => [figure, text(value)]),
    );
  },
  backup() {
    type Figure =
      | "secrets"
      | "fileMib"
      | "backupSeconds"
      | "restoreSeconds"
      | "addedMib"
      | "writesPerSecond"
      | "writesPerSecondDuringBackup";
    return table(
      ["secrets", "file MiB", "backup s", "restore s", "added MiB of memory", "rate of writes meanwhile"],
      result<{ results: readonly Figures<Figure>[] }>("backup").results.map((each) => [
        each.secrets,
        each.fileMib,
        each.backupSeconds,
        each.restoreSeconds,
        each.addedMib,
        `${(each.writesPerSecondDuringBackup / each.writesPerSecond).toFixed(2)} ×`,
      ]),
    );
  },
  archive() {
    const { archive } = result<{ archive: ArchiveFigures }>("backup");
    return table(
      ["rate of writes with the archive", "replayed writes/s", "replay against writing", "peak MiB of a restore"],
      [
        [
          `${archive.keptRate.toFixed(2)} ×`,
          archive.replayedPerSecond,
          `${archive.replaySpeed.toFixed(1)} ×`,
          archive.memory
            .map(({ log, segments, peakMib }) => `${peakMib.toFixed(0)} for ${log} in ${segments} segments`)
            .join(", "),
        ],
      ],
    );
  },
  agent() {
    type Agent = Figures<"medianMs" | "idleReads" | "residentMib"> & { readonly agent: string };
    const controller = result<Figures<"medianMs" | "idleReads" | "residentMib">>("kubernetes");
    return table(
      ["program", "from a write to the new value, median ms", "reads while idle", "resident MiB"],
      [
        ...result<{ figures: readonly Agent[] }>("agent").figures.map((each) => ({
          ...each,
          name: `\`${each.agent} agent\``,
        })),
        { ...controller, name: "the controller" },
      ].map(({ name, medianMs, idleReads, residentMib }) => [name, medianMs, idleReads, residentMib]),
    );
  },
};

writeFileSync(
  resolve(root, "docs/reference/performance.svg"),
  chartOf(CLIENTS.toReversed().map((clients) => ranking(kinds, clients))),
);
for (const page of PAGES)
  writeFileSync(
    page,
    readFileSync(page, "utf8").replaceAll(/(<!-- figures: ([a-z]+) -->\n)[^<]*/g, (_, start: string, name: string) => {
      const block = BLOCKS[name];
      if (block === undefined) throw new Error(`${page} asks for the unknown figures ${name}`);
      return `${start}${[block(), remarks.splice(0).join(" ")].join("\n\n").trimEnd()}\n`;
    }),
  );

function parse<T>(name: string): T & { readonly machine: Machine } {
  return JSON.parse(readFileSync(resolve(root, `bench/results/${name}.json`), "utf8")) as T & { machine: Machine };
}

function result<T>(name: string): T {
  const found = parse<T>(name);
  const { release, cpu } = found.machine;
  if (release !== machine.release) remarks.push(`The figures of \`${name}\` are of release ${release}.`);
  if (cpu !== machine.cpu) remarks.push(`\`${name}\` ran on another processor (${cpu}).`);
  return found;
}

function pluginsTable(rows: readonly Row[]): string {
  return table(
    ["request", "multiple", "a second", "OpenBao's", "CPU µs of all processes", "OpenBao's"],
    multiples(rows).map(({ work, clients, peer, throughput }) => {
      const both = ["strongroom", peer].flatMap((subject) => rowOf(rows, subject, work, clients) ?? []);
      return [work, ratioText(throughput), ...both.map((row) => row.perSecond), ...both.map((row) => row.serverCpuUs)];
    }),
  );
}

function tenantRuns(name: string): readonly TenantRun[] {
  return result<{ rows: readonly TenantRun[] }>(name).rows;
}

function withoutBaseline<T extends { readonly subject: string }>(rows: readonly T[]): readonly T[] {
  return rows.filter(({ subject }) => subject !== "baseline");
}
