/**
 * Measures watches on three nodes: what the feed costs a write, how soon another node delivers a change, and what many
 * WebSocket subscribers cost their node. OpenBao has no watch, so the baseline is the same cluster without watchers.
 */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import { WebSocket } from "ws";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { processCpuUs } from "./process-cpu.ts";
import { processMemory } from "./process-memory.ts";
import { kvBody, requireWrk, wrkRecipe } from "./wrk.ts";

const ROUNDS = 3;
const PAUSE_MS = 10;
const SETTLE_MS = 2_000;

interface Scenario {
  readonly name: string;
  readonly subscribers: number;
  /** The path that a subscriber watches. The writes go to `app/0`. */
  readonly path: (subscriber: number) => string;
}

export async function watchBench(args: readonly string[]): Promise<void> {
  const { subscribers, writes, seconds, port, json } = benchOptions(args, {
    subscribers: [1000, "WebSockets on one follower"],
    writes: [200, "writes for each latency"],
    seconds: [4, "length of each round of the throughput"],
    port: [25_300, "first port of the cluster"],
    json: ["bench/results/watch.json", "where the figures are written"],
  });
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-watch-bench-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: port });
  try {
    await cluster.up();
    const own = (subscriber: number): string => `app/${subscriber}`;
    await measureLatency(cluster, { name: "warm-up", subscribers: 0, path: own }, writes);
    const latency = [];
    for (const scenario of [
      { name: "no subscriber", subscribers: 0, path: own },
      { name: "1 subscriber", subscribers: 1, path: own },
      { name: `${subscribers}, one notified`, subscribers, path: own },
      { name: `${subscribers}, all notified`, subscribers, path: () => "app" },
    ]) {
      latency.push(await measureLatency(cluster, scenario, writes));
    }
    const throughput = await measureThroughput(cluster, seconds);
    printTable(latency);
    printTable(throughput);
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, latency, throughput }, undefined, 2)}\n`);
  } finally {
    await cluster.close();
  }
}

type Row = Readonly<Record<string, string | number>>;

/** Writes to the leader, one at a time. A delivery is timed from the start of its write. */
async function measureLatency(
  cluster: LocalCluster,
  { name, subscribers, path }: Scenario,
  writes: number,
): Promise<Row> {
  const leader = await cluster.leader();
  const follower = (leader + 1) % cluster.nodes.length;
  const paths = Array.from({ length: subscribers }, (_, i) => path(i));
  const notified = paths.filter((watched) => "app/0".startsWith(watched)).length;
  const [writeMs, deliveryMs]: [number[], number[]] = [[], []];
  let startMs = 0;
  let delivered = Promise.withResolvers<void>();
  const sockets: WebSocket[] = [];
  for (const watched of paths) {
    const socket = await subscribe(cluster, follower, watched);
    socket.on("message", (message: Buffer) => {
      if (message.includes('"change"') && deliveryMs.push(performance.now() - startMs) % notified === 0)
        delivered.resolve();
    });
    sockets.push(socket.once("close", (code) => delivered.reject(new Error(`a subscriber was closed with ${code}`))));
  }
  await sleep(SETTLE_MS);
  const api = new ServerApi({ ...cluster.connection(leader), keepAlive: true });
  for (let i = 0; i < writes; i++) {
    delivered = Promise.withResolvers();
    startMs = performance.now();
    await api.call({ method: "POST", path: "secret/data/app/0", body: kvBody() });
    writeMs.push(performance.now() - startMs);
    if (notified > 0) await delivered.promise;
    await sleep(PAUSE_MS);
  }
  const { residentMib } = processMemory(Number(cluster.nodes[follower]?.pid));
  for (const socket of sockets) socket.removeAllListeners("close").terminate();
  return {
    subscribers: name,
    writeP50Ms: quantile(writeMs, 0.5),
    writeP99Ms: quantile(writeMs, 0.99),
    deliveryP50Ms: quantile(deliveryMs, 0.5),
    deliveryP99Ms: quantile(deliveryMs, 0.99),
    followerMib: residentMib,
  };
}

/** `secret/` is still recorded after its watchers have left. The rounds of the two mounts alternate. */
async function measureThroughput(cluster: LocalCluster, seconds: number): Promise<Row[]> {
  await cluster.request(0, { method: "POST", path: "sys/mounts/unwatched", body: '{"type":"kv-v2"}' });
  const targets = cluster.nodes.map(({ apiAddress }) => apiAddress);
  const cpuUs = (): number => cluster.nodes.reduce((sum, { pid }) => sum + processCpuUs(Number(pid)), 0);
  const mounts = ["unwatched", "secret"].map((mount) => ({ mount, rates: [] as number[], costs: [] as number[] }));
  for (let round = 0; round <= ROUNDS; round++) {
    for (const { mount, rates, costs } of round % 2 === 0 ? mounts : mounts.toReversed()) {
      const recipe = {
        method: "POST",
        path: `/v1/${mount}/data/bench/%d`,
        token: cluster.rootToken,
        body: kvBody(),
      } as const;
      const beforeUs = cpuUs();
      const { perSecond, failures } = await wrkRecipe({ targets, clients: 64, seconds, recipe });
      if (failures > 0) throw new Error(`${failures} writes to ${mount} failed`);
      // The first round warms up.
      if (round === 0) continue;
      rates.push(perSecond);
      costs.push((cpuUs() - beforeUs) / (perSecond * seconds));
    }
  }
  return mounts.map(({ mount, rates, costs }) => ({
    mount: mount === "secret" ? "recorded" : "not recorded",
    writesPerSecond: quantile(rates, 0.5),
    cpuUsPerWrite: quantile(costs, 0.5),
  }));
}

async function subscribe(cluster: LocalCluster, node: number, path: string): Promise<WebSocket> {
  const { address, caCertificates } = cluster.connection(node);
  const socket = new WebSocket(new URL(`/v1/sys/watch/secret/${path}`, address), {
    ca: [...caCertificates],
    headers: { "X-Vault-Token": cluster.rootToken },
  });
  await once(socket, "message");
  return socket;
}

function quantile(values: readonly number[], share: number): number | "-" {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length * share)] ?? "-";
}

function printTable(rows: readonly Row[]): void {
  for (const cells of [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))]) {
    const texts = cells.map((cell) => (typeof cell === "number" ? cell.toFixed(1) : cell));
    process.stdout.write(`${texts.map((text, i) => (i === 0 ? text.padEnd(20) : text.padStart(16))).join("")}\n`);
  }
  process.stdout.write("\n");
}
