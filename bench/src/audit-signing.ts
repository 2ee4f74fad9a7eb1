/**
 * Measures what signatures and commits of heads cost three nodes. The cost is the same each second at any load, and is
 * lost in the noise of a full load. So the benchmark compares an idle cluster with one in which each worker serves one
 * read a second. The difference includes those reads, which makes it an upper bound.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { callOf, serversOf } from "./strongroom.ts";
import { prepare } from "./subject.ts";

const NODES = 3;
const WARM_UP_READS = 3000;
/** The last signature and the last commit of heads follow a read within this time. */
const SETTLE_MS = 5000;

export async function auditSigningBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    seconds: [12, "of each phase"],
    rounds: [3, "of an idle phase and a phase with reads"],
    "base-port": [18_600, "first of the ports"],
    json: ["bench/results/audit-signing.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ directory, nodes: NODES, workers: 1, basePort: values["base-port"] });
  try {
    await cluster.up();
    const calls = cluster.nodes.map(({ index }) => callOf(cluster, index));
    await prepare(callOf(cluster, 0), join(directory, "audit.log"));
    await callOf(cluster, 0)("POST", "secret/data/signing", { data: { value: "v" } });
    const read = () => Promise.all(calls.map((call) => call("GET", "secret/data/signing")));
    for (let i = 0; i < WARM_UP_READS; i++) await read();
    const [idle, signing]: [Phase[], Phase[]] = [[], []];
    for (let round = 0; round < values.rounds; round++) {
      await sleep(SETTLE_MS);
      idle.push(await phase(cluster, values.seconds, async () => {}));
      signing.push(await phase(cluster, values.seconds, read));
    }
    process.stdout.write(`phase    CPU ms a second, all nodes   log entries a second\n`);
    const [idleMs, signingMs] = [printRow("idle", idle), printRow("signing", signing)];
    const percent = (signingMs - idleMs) / NODES / 10;
    process.stdout.write(`\nsigning and heads cost a busy worker at most ${percent.toFixed(2)} % of its core\n`);
    mkdirSync(dirname(values.json), { recursive: true });
    writeFileSync(values.json, `${JSON.stringify({ machine, idle, signing, percent }, undefined, 2)}\n`);
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The figures of one phase, for each second. */
interface Phase {
  readonly cpuMs: number;
  readonly entries: number;
}

async function phase(cluster: LocalCluster, seconds: number, eachSecond: () => Promise<unknown>): Promise<Phase> {
  const pids = serversOf(cluster).pids();
  const cpuUs = (): number => pids.reduce((sum, pid) => sum + processCpuUs(pid), 0);
  const index = await cluster.appliedIndex(0);
  const before = cpuUs();
  for (let second = 0; second < seconds; second++) await Promise.all([eachSecond(), sleep(1000)]);
  const cpuMs = (cpuUs() - before) / 1000 / seconds;
  return { cpuMs, entries: ((await cluster.appliedIndex(0)) - index) / seconds };
}

/** Prints the medians of `phases`, and returns that of the CPU time. */
function printRow(name: string, phases: readonly Phase[]): number {
  const [cpuMs, entries] = [median(phases.map((one) => one.cpuMs)), median(phases.map((one) => one.entries))];
  process.stdout.write(`${name.padEnd(8)} ${cpuMs.toFixed(1).padStart(26)} ${entries.toFixed(2).padStart(22)}\n`);
  return cpuMs;
}
