/** One fleet on one cluster, from its start to the kills of nodes. */
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { inParallel } from "../in-parallel.ts";
import { median } from "../median.ts";
import { nodeMetric } from "../node-metric.ts";
import { processCpuUs, threadsCpuUs } from "../process-cpu.ts";
import { processMemory } from "../process-memory.ts";
import { callOf } from "../strongroom.ts";
import { prepare } from "../subject.ts";
import { startTable } from "../table.ts";
import { SECRET, sharedClockMs, Watchers } from "./watchers.ts";

interface FleetOptions
  extends Readonly<Record<"clients" | "processes" | "kills" | "quiet" | "idle" | "timeout" | "basePort", number>> {
  readonly launcher: string;
  /** The specifier of the client library's module. */
  readonly library: string;
}

export interface FleetRun {
  readonly memory: Readonly<Record<"connectSeconds" | "beforeMib" | "afterMib" | "kibPerClient", number>>;
  /** The CPU time in a second without requests. */
  readonly idle: Readonly<Record<"workersMs" | "nodesMs" | "clientsMs", number>>;
  readonly changes: readonly Change[];
}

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
  /** The TLS handshakes that all clients have begun, until a moment after the last had the change. */
  readonly handshakes: number;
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

const QUIET_CHANGES = 3;
const WORKER_THREAD = "worker-thread";
const SETTLE_MS = 3000;
/** The time in which the last clients learn the members. */
const DISCOVERY_MS = 12_000;
const HEAD = [
  "killed",
  "clients of nodes",
  "reconnected",
  "handshakes",
  "written ms",
  "median ms",
  "last ms",
  "missed",
];

export async function runFleet(options: FleetOptions): Promise<FleetRun> {
  const { clients, basePort, launcher } = options;
  const timeoutMs = options.timeout * 1000;
  const directory = mkdtempSync(join(tmpdir(), "strongroom-fleet-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort, launcher });
  const watchers = new Watchers(options.processes, options.library);
  try {
    await cluster.up();
    const { token } = await prepare(callOf(cluster, 0), join(directory, "audit.log"));
    const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
    const caCert = readFileSync(cluster.caCertificateFile, "utf8");
    await using writer = await StrongroomClient.connect({ addresses, caCert, token, deadlineMs: timeoutMs });
    const tokens = await inParallel(clients, async () => (await writer.tokens.create()).token);
    const fleet = { cluster, watchers, writer, clients, timeoutMs };
    const memory = await measureMemory(fleet, options.quiet, () => watchers.connect({ addresses, caCert, tokens }));
    const idle = await measureIdle(fleet, options.idle);
    const changes = await measureChanges(fleet, options.kills);
    const listed = Object.entries(changes.at(-1)?.faults ?? {}).map(([kind, count]) => `${count} × ${kind}`);
    process.stdout.write(`\nSkipped or repeated changes, resyncs and ended watches: ${listed.join(", ") || "none"}\n`);
    return { memory, idle, changes };
  } finally {
    await watchers.close();
    await cluster.close();
  }
}

/** Returns the main figures of a run by their titles. */
export function summaryOf({ memory, idle, changes }: FleetRun): Readonly<Record<string, number>> {
  const middle = (killed: Change["killed"], of: (change: Change) => number): number =>
    median(changes.filter((change) => change.killed === killed).map(of));
  return {
    "server KiB for a client": memory.kibPerClient,
    "workers' CPU ms in an idle second": idle.workersMs,
    "seconds until the last client has a change": middle("none", ({ lastMs }) => lastMs / 1000),
    "the same after the leader is killed": middle("leader", ({ lastMs }) => lastMs / 1000),
    "handshakes for each client that moves": middle(
      "leader",
      ({ handshakes, reconnected }) => handshakes / reconnected,
    ),
  };
}

async function measureIdle({ cluster, watchers }: Fleet, seconds: number): Promise<FleetRun["idle"]> {
  const pids = cluster.nodes.map(({ pid }) => Number(pid));
  const totalsUs = (): number[] => [
    sum(pids.map((pid) => threadsCpuUs(pid, WORKER_THREAD))),
    sum(pids.map(processCpuUs)),
    sum(watchers.pids.map(processCpuUs)),
  ];
  await sleep(DISCOVERY_MS);
  const before = totalsUs();
  await sleep(seconds * 1000);
  const [workersMs = 0, nodesMs = 0, clientsMs = 0] = totalsUs().map(
    (us, i) => (us - Number(before[i])) / 1000 / seconds,
  );
  if (workersMs === 0) throw new Error(`the nodes have no thread with the name ${WORKER_THREAD}`);
  startTable(["CPU ms in an idle second: workers", "whole nodes", "clients"])([workersMs, nodesMs, clientsMs]);
  return { workersMs, nodesMs, clientsMs };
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
    const { killed, spread, reconnected, handshakes, writtenMs, medianMs, lastMs, missed } = change;
    const costs = [change.elections, change.serverCpuMs, change.clientCpuMs];
    print([killed, spread.join("/"), reconnected, handshakes, writtenMs, medianMs, lastMs, missed, ...costs]);
    changes.push(change);
  };
  for (let i = 0; i < QUIET_CHANGES; i++) await measure();
  for (let kill = 0; kill < kills; kill++) {
    const spread = await spreadOf(cluster);
    const victim = kill === 0 ? await cluster.leader() : spread.indexOf(Math.max(...spread));
    await measure(victim);
    if (kill === kills - 1) break;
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
  const [before, earlierHandshakes] = [await totals(), await watchers.handshakes()];
  const startMs = sharedClockMs();
  if (victim !== undefined) await cluster.kill(victim);
  const version = await writer.kv("secret").put(SECRET, { startMs });
  const writtenMs = sharedClockMs() - startMs;
  const { seenMs, faults } = await watchers.awaitVersion(version.number, timeoutMs);
  const after = await totals();
  if (victim !== undefined) await sleep(SETTLE_MS);
  return {
    killed: victim === undefined ? "none" : role,
    spread,
    reconnected: victim === undefined ? 0 : Number(spread[victim]),
    handshakes: (await watchers.handshakes()) - earlierHandshakes,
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
