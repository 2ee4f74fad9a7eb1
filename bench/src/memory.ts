/**
 * `npm run bench -- memory`: resident memory of a node after a start, under writes, reads and writes of large values, and
 * once it is idle again. Each node has a worker a core, as by default.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { type ProcessMemory, processMemory } from "./process-memory.ts";
import { requireWrk, wrkLoad, wrkRecipe } from "./wrk.ts";

interface Row extends ProcessMemory {
  readonly state: string;
  readonly node: string;
}

const CLIENTS = 64;
const LARGE_CLIENTS = 24;
const LARGE = `{"data":{"value":"${"v".repeat(300_000)}"}}`;

export async function memoryBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    nodes: [1, "in the cluster"],
    workers: [availableParallelism(), "of each node"],
    quiet: [60, "seconds without requests before a figure is taken"],
    seconds: [20, "of writes, and of reads"],
    launcher: ["", "of the servers, such as lib/bin/strongroom.js; by default this checkout's sources run"],
    "base-port": [18_500, "first of the nodes' ports"],
    json: ["bench/results/memory.json", "where the figures are written"],
  });
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const { nodes, workers, launcher } = values;
  const cluster = await LocalCluster.create({
    directory,
    nodes,
    workers,
    basePort: values["base-port"],
    ...(launcher === "" ? {} : { launcher: resolve(launcher) }),
  });
  const rows: Row[] = [];
  const measure = (state: string): void => {
    for (const { id, pid } of cluster.nodes) {
      if (pid === undefined) throw new Error(`${id} has ended`);
      const row = { state, node: id, ...processMemory(pid) };
      rows.push(row);
      process.stdout.write(`${line(row)}\n`);
    }
  };
  process.stdout.write("state        node       resident MiB   anonymous   peak so far\n");
  try {
    await cluster.up();
    await sleep(values.quiet * 1000);
    measure("started");
    const targets = cluster.nodes.map(({ apiAddress }) => apiAddress);
    for (const operation of ["write", "read"] as const) {
      const { seconds } = values;
      await wrkLoad({ targets, clients: CLIENTS, seconds, token: cluster.rootToken, operation });
      measure(`${operation}s`);
    }
    const large = { method: "POST", path: "/v1/secret/data/large", body: LARGE, token: cluster.rootToken } as const;
    await wrkRecipe({ targets, clients: LARGE_CLIENTS, seconds: values.seconds, recipe: large });
    measure("large writes");
    await sleep(values.quiet * 1000);
    measure("idle again");
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
  mkdirSync(dirname(values.json), { recursive: true });
  writeFileSync(values.json, `${JSON.stringify({ machine, workers, rows }, undefined, 2)}\n`);
  process.stdout.write(`\nWritten to ${values.json}\n`);
}

function line({ state, node, residentMib, anonymousMib, peakMib }: Row): string {
  const numbers = [residentMib.toFixed(0).padStart(12), anonymousMib.toFixed(0).padStart(11)];
  return `${state.padEnd(12)} ${node.padEnd(10)} ${numbers.join(" ")} ${peakMib.toFixed(0).padStart(13)}`;
}
