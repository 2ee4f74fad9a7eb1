/**
 * `npm run bench -- fleet`: many instances of the client library watch one secret on three nodes, each with its own token
 * and TLS connection. Measures the servers' memory for each client, and the time until the last client has seen a change:
 * in a quiet cluster, and right after a node was killed. The leader is killed first, and then the node with most clients.
 */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { SECRET, sharedClockMs, Watchers } from "./fleet/watchers.ts";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { nodeMetric } from "./node-metric.ts";
import { benchOptions } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { processMemory } from "./process-memory.ts";
import { callOf } from "./strongroom.ts";
import { prepare } from "./subject.ts";
import { startTable } from "./table.ts";

interface Fleet {
  readonly cluster: LocalCluster;
  readonly watchers: Watchers;
  readonly writer: StrongroomClient;
  readonly clients: number;
  readonly timeoutMs: number;
}

/** Times count from the kill, or without one from the start of the write. */
interface Change {
  readonly killed: "none" | "leader" | "follower";
  /** The clients of each node before. */
  readonly spread: readonly number[];
  readonly reconnected: number;
  readonly writtenMs: number;
  readonly medianMs: number;
  readonly lastMs: number;
  /** Clients that had not seen the change at the timeout. */
  readonly missed: number;
  readonly serverCpuMs: number;
  readonly clientCpuMs: number;
  readonly elections: number;
  readonly faults: Readonly<Record<string, number>>;
}

const QUIET_CHANGES = 5;
const SETTLE_MS = 3000;
const HEAD = ["killed", "clients of nodes", "reconnected", "written ms", "median ms", "last ms", "missed"];

export async function fleetBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, {
    clients: [10_000, "that watch"],
    processes: [4, "in which the clients run"],
    kills: [3, "of a node, which is restarted after each"],
    quiet: [20, "seconds without requests before the memory is read"],
    timeout: [120, "seconds after which a client counts as having missed a change"],
    "base-port": [25_900, "first of the nodes' ports"],
    json: ["bench/results/fleet.json", "where the figures are written"],
  });
  const { clients, json } = options;
  const timeoutMs = options.timeout * 1000;
  const directory = mkdtempSync(join(tmpdir(), "strongroom-fleet-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: options["base-port"] });
  const watchers = new Watchers(options.processes);
  try {
    await cluster.up();
    const { token } = await prepare(callOf(cluster, 0), join(directory, "audit.log"));
    const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
    const caCert = readFileSync(cluster.caCertificateFile, "utf8");
    await using writer = await StrongroomClient.connect({ addresses, caCert, token, deadlineMs: timeoutMs });
    const tokens = await inParallel(clients, async () => (await writer.tokens.create()).token);
    const fleet = { cluster, watchers, writer, clients, timeoutMs };
    const memory = await measureMemory(fleet, options.quiet, () => watchers.connect({ addresses, caCert, tokens }));
    const changes = await measureChanges(fleet, options.kills);
    const faults = changes.at(-1)?.faults ?? {};
    const listed = Object.entries(faults).map(([kind, count]) => `${count} × ${kind}`);
    process.stdout.write(`\nSkipped or repeated changes, resyncs and ended watches: ${listed.join(", ") || "none"}\n`);
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, clients, memory, changes }, undefined, 2)}\n`);
    if (listed.length > 0 || changes.some(({ missed }) => missed > 0)) process.exitCode = 1;
  } finally {
    await watchers.close();
    await cluster.close();
  }
}

async function measureMemory({ cluster, clients }: Fleet, quietSeconds: number, connect: () => Promise<void>) {
  const residentMib = async (): Promise<number> => {
    await sleep(quietSeconds * 1000);
    return sum(cluster.nodes.map(({ pid }) => processMemory(Number(pid)).residentMib));
  };
  const beforeMib = await residentMib();
  const startMs = performance.now();
  await connect();
  const connectSeconds = (performance.now() - startMs) / 1000;
  const afterMib = await residentMib();
  const kibPerClient = ((afterMib - beforeMib) * 1024) / clients;
  const print = startTable(["clients", "connected in s", "all nodes before, MiB", "after, MiB", "KiB for each client"]);
  print([clients, connectSeconds, beforeMib, afterMib, kibPerClient]);
  return { connectSeconds, beforeMib, afterMib, kibPerClient };
}

async function measureChanges(fleet: Fleet, kills: number): Promise<readonly Change[]> {
  const { cluster } = fleet;
  const print = startTable([...HEAD, "elections", "servers' CPU ms", "clients' CPU ms"]);
  const changes: Change[] = [];
  const measure = async (victim?: number): Promise<void> => {
    const change = await measureChange(fleet, victim);
    const { killed, spread, reconnected, writtenMs, medianMs, lastMs, missed } = change;
    const costs = [change.elections, change.serverCpuMs, change.clientCpuMs];
    print([killed, spread.join("/"), reconnected, writtenMs, medianMs, lastMs, missed, ...costs]);
    changes.push(change);
  };
  for (let i = 0; i < QUIET_CHANGES; i++) await measure();
  for (let kill = 0; kill < kills; kill++) {
    const spread = await spreadOf(cluster);
    const victim = kill === 0 ? await cluster.leader() : spread.indexOf(Math.max(...spread));
    await measure(victim);
    await cluster.restart(victim);
    await cluster.openNode(victim);
    await sleep(SETTLE_MS);
  }
  return changes;
}

async function measureChange(fleet: Fleet, victim: number | undefined): Promise<Change> {
  const { cluster, watchers, writer, clients, timeoutMs } = fleet;
  const survivors = cluster.nodes.filter(({ index }) => index !== victim);
  const totals = async () => ({
    serverCpuMs: sum(survivors.map(({ pid }) => processCpuUs(Number(pid)))) / 1000,
    clientCpuMs: sum(watchers.pids.map(processCpuUs)) / 1000,
    term: await nodeMetric(cluster, Number(survivors[0]?.index), "strongroom_raft_term"),
  });
  const role = victim === (await cluster.leader()) ? "leader" : "follower";
  const spread = await spreadOf(cluster);
  const before = await totals();
  const startMs = sharedClockMs();
  if (victim !== undefined) await cluster.kill(victim);
  const version = await writer.kv("secret").put(SECRET, { startMs });
  const writtenMs = sharedClockMs() - startMs;
  const { seenMs, faults } = await watchers.awaitVersion(version.number, timeoutMs);
  const after = await totals();
  return {
    killed: victim === undefined ? "none" : role,
    spread,
    reconnected: victim === undefined ? 0 : Number(spread[victim]),
    writtenMs,
    medianMs: median(seenMs) - startMs,
    lastMs: seenMs.reduce((a, b) => Math.max(a, b), startMs) - startMs,
    missed: clients - seenMs.length,
    serverCpuMs: after.serverCpuMs - before.serverCpuMs,
    clientCpuMs: after.clientCpuMs - before.clientCpuMs,
    elections: after.term - before.term,
    faults,
  };
}

function spreadOf(cluster: LocalCluster): Promise<number[]> {
  return Promise.all(cluster.nodes.map(({ index }) => nodeMetric(cluster, index, "strongroom_watch_streams")));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
