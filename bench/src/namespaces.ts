/**
 * `npm run bench -- namespaces`: what a node with one worker needs for namespaces that each have an empty kv, pki and
 * database mount: memory and CPU at rest, CPU for one more namespace, and the time that deleting one takes.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import { present } from "@strongroom/runtime";
import { machine } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { processMemory } from "./process-memory.ts";
import { callOf } from "./strongroom.ts";
import type { Call } from "./subject.ts";

interface Row {
  readonly namespaces: number;
  readonly residentMib: number;
  readonly idlePercent: number;
  /** The CPU time for one namespace with its mounts, averaged since the last row. */
  readonly createCpuMs: number;
  /** For a namespace, right after 15 other mounts were disabled. */
  readonly deleteMs: number;
}

const TYPES = ["kv", "pki", "database"];
const CLIENTS = 4;
const DISABLED_MOUNTS = 15;
const HEADINGS = ["namespaces", "resident MiB", "idle % of a core", "CPU ms to create", "ms to delete"];

export async function namespacesBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    counts: ["1000,3000", "numbers of namespaces, ascending; 10000 takes several minutes more"],
    quiet: [20, "seconds without requests before figures are taken"],
    seconds: [15, "over which idle CPU is measured"],
    "base-port": [18_500, "first of the node's ports"],
    json: ["bench/results/namespaces.json", "where the figures are written"],
  });
  if (!/^\d+(,\d+)*$/.test(values.counts)) throw new UsageError("--counts is a list of numbers, such as 1000,10000");
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ directory, nodes: 1, workers: 1, basePort: values["base-port"] });
  const rows: Row[] = [];
  process.stdout.write(`${HEADINGS.join("   ")}\n`);
  try {
    await cluster.up();
    const pid = present(cluster.nodes[0]?.pid, "the node runs");
    let made = 0;
    for (const count of [0, ...values.counts.split(",").map(Number)]) {
      const startUs = processCpuUs(pid);
      await createNamespaces(callOf(cluster, 0), { from: made, to: count });
      const createCpuMs = count > made ? (processCpuUs(pid) - startUs) / 1000 / (count - made) : 0;
      made = Math.max(made, count);
      const deleteMs = await timeDeletion(cluster);
      await sleep(values.quiet * 1000);
      const idleUs = processCpuUs(pid);
      await sleep(values.seconds * 1000);
      const idlePercent = (processCpuUs(pid) - idleUs) / (values.seconds * 10_000);
      const row = { namespaces: made, residentMib: processMemory(pid).residentMib, idlePercent, createCpuMs, deleteMs };
      rows.push(row);
      const cells = Object.values(row).map((value, at) => value.toFixed(at === 2 || at === 3 ? 1 : 0));
      process.stdout.write(`${cells.map((cell, at) => cell.padStart(HEADINGS[at]?.length ?? 0)).join("   ")}\n`);
    }
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
  mkdirSync(dirname(values.json), { recursive: true });
  writeFileSync(values.json, `${JSON.stringify({ machine, rows }, undefined, 2)}\n`);
  process.stdout.write(`\nWritten to ${values.json}\n`);
}

async function createNamespaces(
  call: Call,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<void> {
  let next = from;
  const client = async (): Promise<void> => {
    while (next < to) await createNamespace(call, `tenant-${next++}`);
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

async function createNamespace(call: Call, name: string): Promise<void> {
  await call("POST", `sys/namespaces/${name}`, {});
  for (const type of TYPES) await call("POST", `${name}/sys/mounts/${type}`, { type });
}

/** In the order of `terraform destroy`, whose provider waits five seconds for the namespace to be gone. */
async function timeDeletion(cluster: LocalCluster): Promise<number> {
  const call = callOf(cluster, 0);
  const api = new ServerApi({ ...cluster.connection(0), keepAlive: true });
  const others = Array.from({ length: DISABLED_MOUNTS }, (_, at) => `sys/mounts/other-${at}`);
  for (const path of others) await call("POST", path, { type: "kv" });
  await createNamespace(call, "deleted");
  await call("POST", "deleted/kv/secret", { value: "1" });
  await call("POST", "deleted/auth/token/create", { ttl: "1h", policies: ["default"] });
  await Promise.all(others.map((path) => api.send({ method: "DELETE", path })));
  const path = "sys/namespaces/deleted";
  const startMs = performance.now();
  await api.send({ method: "DELETE", path });
  while ((await api.send({ method: "GET", path })).status === 200) await sleep(10);
  return performance.now() - startMs;
}
