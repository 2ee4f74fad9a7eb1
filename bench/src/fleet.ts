/**
 * `npm run bench -- fleet`: many instances of the client library watch one secret on three nodes, each with its own token
 * and TLS connection. Measures the servers' memory and idle CPU time, and the time until the last client has seen a change:
 * in a quiet cluster, and right after a node was killed. An earlier release runs first, with its own servers and library.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { builtCommit, builtLibrary, builtPackage } from "./built-package.ts";
import { type FleetRun, runFleet, summaryOf } from "./fleet/run.ts";
import { machine } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { startTable } from "./table.ts";

/** For each run, whether its servers and its library are those of the baseline. */
const RUNS: Readonly<Record<string, { readonly servers: boolean; readonly library: boolean }>> = {
  baseline: { servers: true, library: true },
  strongroom: { servers: false, library: false },
  "old-servers": { servers: true, library: false },
  "old-clients": { servers: false, library: true },
};

export async function fleetBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, {
    baseline: ["34e7395f", "the commit of an earlier release"],
    runs: ["baseline,strongroom", `some of ${Object.keys(RUNS).join(", ")}`],
    clients: [10_000, "that watch"],
    processes: [4, "in which the clients run"],
    kills: [1, "of the leader, and then of the node with most clients, which is restarted each time"],
    quiet: [5, "seconds without requests before the memory is read"],
    idle: [18, "seconds in which the CPU time of idle watches is measured; a multiple of their bookmarks' period"],
    timeout: [120, "seconds after which a client counts as having missed a change"],
    "base-port": [25_900, "first of the nodes' ports"],
    json: ["bench/results/fleet.json", "where the figures are written"],
  });
  const { baseline, clients, json } = options;
  const plans = options.runs.split(",").map((name) => {
    const old = RUNS[name];
    if (old === undefined) throw new UsageError(`--runs is a list of ${Object.keys(RUNS).join(", ")}`);
    const launcher = old.servers ? builtCommit(baseline) : builtPackage();
    return { name, launcher, library: old.library ? builtLibrary(baseline) : "@strongroom/client" };
  });
  const runs: (FleetRun & { readonly name: string })[] = [];
  for (const { name, ...programs } of plans) {
    process.stdout.write(`\n${name}\n`);
    runs.push({ name, ...(await runFleet({ ...options, ...programs, basePort: options["base-port"] })) });
  }
  const summaries = runs.map(summaryOf);
  const print = startTable(["figure".padEnd(52), ...runs.map(({ name }) => name), "last as a multiple of first"]);
  for (const figure of Object.keys(summaries[0] ?? {})) {
    const values = summaries.map((summary) => Number(summary[figure]));
    print([figure, ...[...values, Number(values.at(-1)) / Number(values[0])].map((value) => value.toFixed(2))]);
  }
  mkdirSync(dirname(json), { recursive: true });
  writeFileSync(json, `${JSON.stringify({ machine, baseline, clients, runs }, undefined, 2)}\n`);
  const changes = runs.flatMap((run) => run.changes);
  if (changes.some(({ missed, faults }) => missed > 0 || Object.keys(faults).length > 0)) process.exitCode = 1;
}
