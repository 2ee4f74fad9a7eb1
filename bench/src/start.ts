/**
 * `npm run bench -- start`: the CPU time from the start of a node through its unsealing to the first read, and the resident
 * memory of an idle node, beside an earlier release. Each node is a cluster of one, with one worker, TLS and a KV mount. The
 * releases start in turns with a filled cache of compiled code, while the idle nodes wait.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { present } from "@strongroom/runtime";
import { builtBaseline, builtPackage, releaseOf } from "./built-package.ts";
import { saveResult } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { processMemory } from "./process-memory.ts";
import { type Pair, type StartResult, startResultTable } from "./start-table.ts";

const SECRET = "secret/data/app";
const PORTS_OF_A_NODE = 10;

export async function startBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, {
    baseline: ["18ae0b05", "the commit, or the clone with its bundle, to compare with"],
    rounds: [11, "pairs of starts"],
    quiet: [60, "seconds without requests before the memory is taken"],
    grpc: [1, "0 leaves out the gRPC listener, which the packages' configurations have"],
    "base-port": [18_500, "first of the nodes' ports"],
    json: ["bench/results/start.json", "where the figures are written"],
  });
  const launchers = { before: builtBaseline(options.baseline), now: builtPackage() };
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const clusters: LocalCluster[] = [];
  const newNode = async (launcher: string): Promise<LocalCluster> => {
    const cluster = await LocalCluster.create({
      directory: join(directory, String(clusters.length)),
      nodes: 1,
      workers: 1,
      basePort: options["base-port"] + PORTS_OF_A_NODE * clusters.length,
      launcher,
      ...(options.grpc === 0 && { config: { grpc_listener: [] } }),
    });
    clusters.push(cluster);
    await cluster.up();
    await cluster.request(0, { method: "POST", path: SECRET, body: JSON.stringify({ data: { key: "value" } }) });
    return cluster;
  };
  try {
    // These come first, and so fill the cache for the others.
    const timed = await both(launchers, newNode);
    const fresh = await both(launchers, newNode);
    const restarted = await both(launchers, newNode);
    await both(restarted, restartMs);
    const quietUntilMs = performance.now() + options.quiet * 1000;
    const rounds: Pair<number>[] = [];
    while (rounds.length < options.rounds) rounds.push(await both(timed, restartMs));
    const cpuMs = { before: median(rounds.map(({ before }) => before)), now: median(rounds.map(({ now }) => now)) };
    await sleep(Math.max(0, quietUntilMs - performance.now()));
    const [newMib, restartedMib] = [await both(fresh, residentMib), await both(restarted, residentMib)];
    const result: StartResult = { baseline: releaseOf(launchers.before), cpuMs, newMib, restartedMib };
    saveResult(options.json, { ...result, grpc: options.grpc !== 0, rounds });
    process.stdout.write(`${startResultTable(result)}\n\nWritten to ${options.json}\n`);
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function both<T, R>({ before, now }: Pair<T>, work: (one: T) => R | Promise<R>): Promise<Pair<R>> {
  return { before: await work(before), now: await work(now) };
}

/** Returns the CPU time of the new process when it has answered its first read. */
async function restartMs(cluster: LocalCluster): Promise<number> {
  await cluster.kill(0, "SIGTERM");
  await cluster.restart(0);
  await cluster.openNode(0);
  const { status } = await cluster.request(0, { method: "GET", path: SECRET });
  if (status !== 200) throw new Error(`the first read has the status ${status}`);
  return processCpuUs(pidOf(cluster)) / 1000;
}

function residentMib(cluster: LocalCluster): number {
  return processMemory(pidOf(cluster)).residentMib;
}

function pidOf({ nodes: [node] }: LocalCluster): number {
  return present(node?.pid, "the node runs");
}
