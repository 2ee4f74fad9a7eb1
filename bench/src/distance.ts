/**
 * `npm run bench -- distance`: the latency of audited KV writes and reads with a delay between the nodes, beside OpenBao,
 * under a load that arrives at a fixed rate. A second, heavier load compares Strongroom with and without the wait of
 * group commit (ADR 22). The contestants take turns, so that a slow minute of the machine affects both.
 * `--compare leases` measures Strongroom with and without read leases, beside an earlier release.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { present } from "@strongroom/runtime";
import { startBao } from "./bao.ts";
import { builtBaseline, builtPackage } from "./built-package.ts";
import { DistantCluster, type Load, type Probe, type Sample } from "./distance/distant-cluster.ts";
import { GroupCommitSwitch } from "./distance/group-commit-switch.ts";
import { type Latency, type LoadRow, leaseTable } from "./distance/lease-table.ts";
import { compareLeases, comparePauses, latencyOf, type PauseRow } from "./distance/read-leases.ts";
import { saveResult } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions, UsageError } from "./options.ts";
import { startStrongroom } from "./strongroom.ts";
import { startTable } from "./table.ts";

const OPTIONS = {
  compare: ["openbao", "openbao, or leases: read leases off and on, at the last of the delays"],
  baseline: ["", "for leases: a commit, or the directory of a clone whose bundle is built, to run beside"],
  rounds: [6, "for leases: how often each release is measured with each setting"],
  nodes: ["3,5", "sizes of the clusters"],
  delays: ["1,10,30", "milliseconds between two nodes, in each direction"],
  rate: [100, "writes a second; beside OpenBao, as many reads"],
  seconds: [4, "of that load in each round; beside OpenBao there are two"],
  "group-rate": [400, "writes a second in the comparison of group commit"],
  "group-seconds": [1.5, "of that load in each of four rounds"],
  "warm-up": [60, "seconds of load on Strongroom before, while V8 compiles"],
  "base-port": [25_600, "first of the nodes' ports"],
  json: ["", "where the figures are written (bench/results/distance.json, or distance-leases.json)"],
} as const;

type Options = ReturnType<typeof benchOptions<typeof OPTIONS>>;

interface PeerRow extends Probe {
  readonly subject: string;
  readonly heldMs: number;
  readonly write: Latency;
  readonly read: Latency;
  readonly failures: number;
}

interface GroupRow {
  /** The share of the leader's appends that waited while the wait was on. */
  readonly waitedShare: number;
  readonly on: Latency;
  readonly off: Latency;
  readonly failures: number;
}

interface Setting {
  readonly nodes: number;
  readonly delayMs: number;
  readonly peers: readonly PeerRow[];
  readonly groupCommit: GroupRow;
}

const PEER_ROUNDS = 2;
const GROUP_ROUNDS = 4;
const PEER_PORT_OFFSET = 100;

export async function distanceBench(args: readonly string[]): Promise<void> {
  const options = benchOptions(args, OPTIONS);
  const [sizes, delaysMs] = [listOf("nodes", options.nodes, 2), listOf("delays", options.delays, 1)];
  const { compare, json, rate, "group-rate": groupRate } = options;
  if (compare === "leases") {
    saveResult(
      json || "bench/results/distance-leases.json",
      await measureLeases(sizes, Number(delaysMs.at(-1)), options),
    );
    return;
  }
  if (compare !== "openbao") throw new UsageError(`--compare is openbao or leases, not "${compare}"`);
  const settings: Setting[] = [];
  for (const nodes of sizes) settings.push(...(await measureSize(nodes, delaysMs, options)));
  printPeers(settings, options);
  printGroupCommit(settings, options);
  saveResult(json || "bench/results/distance.json", { rate, groupRate, settings });
}

async function measureLeases(sizes: readonly number[], delayMs: number, options: Options): Promise<object> {
  const { baseline, rate: writesPerSecond, seconds, rounds, "warm-up": warmUpSeconds } = options;
  const launchers = { strongroom: builtPackage(), ...(baseline === "" ? {} : { baseline: builtBaseline(baseline) }) };
  const loads: LoadRow[] = [];
  let pauses: readonly PauseRow[] | undefined;
  for (const nodes of sizes) {
    process.stdout.write(`${nodes} nodes, ${delayMs} ms apart\n`);
    const directory = mkdtempSync(join(tmpdir(), "strongroom-distance-"));
    const clusters: DistantCluster[] = [];
    try {
      for (const [name, launcher] of Object.entries(launchers)) {
        const basePort = options["base-port"] + clusters.length * PEER_PORT_OFFSET;
        const cluster = await DistantCluster.start(
          async (common) => ({ ...(await startStrongroom({ ...common, launcher })), name }),
          { directory: join(directory, name), basePort, nodes },
        );
        clusters.push(cluster);
        await cluster.fill();
      }
      const rows = await compareLeases(clusters, { delayMs, writesPerSecond, seconds, rounds, warmUpSeconds });
      loads.push(...rows);
      process.stdout.write(
        `\nReads at the followers, ${writesPerSecond} writes a second at the leader; median / p99 in ms\n\n`,
      );
      process.stdout.write(`${leaseTable(rows)}\n`);
      pauses ??= await comparePauses(present(clusters[0], "this tree has a cluster"));
    } finally {
      await Promise.allSettled(clusters.map((cluster) => cluster.close()));
      rmSync(directory, { recursive: true, force: true });
    }
  }
  // The failed requests of an earlier release are one of its figures.
  if (loads.some(({ subject, staleReads, failures }) => subject !== "baseline" && staleReads + failures > 0))
    throw new Error("requests failed or reads were stale, so the figures are not written");
  return { delayMs, writesPerSecond, baseline, loads, pauses };
}

function listOf(name: string, text: string, least: number): readonly number[] {
  const values = text.split(",").map(Number);
  if (values.every((value) => Number.isInteger(value) && value >= least)) return values;
  throw new UsageError(`--${name} is a list of whole numbers from ${least}, not "${text}"`);
}

async function measureSize(nodes: number, delaysMs: readonly number[], options: Options): Promise<readonly Setting[]> {
  const { rate, seconds, "base-port": basePort, "group-rate": groupRate } = options;
  const directory = mkdtempSync(join(tmpdir(), "strongroom-distance-"));
  const groupSwitch = new GroupCommitSwitch(directory);
  const { launcher } = groupSwitch;
  const starting = [
    DistantCluster.start((common) => startStrongroom({ ...common, launcher }), {
      directory: join(directory, "strongroom"),
      basePort,
      nodes,
    }),
    DistantCluster.start(startBao, { directory: join(directory, "bao"), basePort: basePort + PEER_PORT_OFFSET, nodes }),
  ] as const;
  try {
    const clusters = await Promise.all(starting);
    const [strongroom] = clusters;
    for (const cluster of clusters) await cluster.fill();
    await strongroom.warmUp(options["warm-up"]);
    const groupLoad = { writesPerSecond: groupRate, readsPerSecond: 0, seconds: options["group-seconds"] };
    const settings: Setting[] = [];
    for (const delayMs of delaysMs) {
      process.stdout.write(`${nodes} nodes, ${delayMs} ms apart\n`);
      for (const { network } of clusters) network.delayAll(delayMs);
      const peers = await comparePeers(clusters, { writesPerSecond: rate, readsPerSecond: rate, seconds });
      for (const row of peers) requireDelayed(row, delayMs);
      settings.push({ nodes, delayMs, peers, groupCommit: await compareWaits(strongroom, groupSwitch, groupLoad) });
    }
    return settings;
  } finally {
    await Promise.allSettled(starting.map(async (cluster) => (await cluster).close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function comparePeers(clusters: readonly DistantCluster[], load: Load): Promise<readonly PeerRow[]> {
  const entrants = clusters.map((cluster) => ({ cluster, samples: [] as Sample[] }));
  for (let round = 0; round < PEER_ROUNDS; round++) {
    for (const { cluster, samples } of round % 2 === 0 ? entrants : entrants.toReversed()) {
      samples.push(await cluster.run(load));
    }
  }
  return Promise.all(
    entrants.map(async ({ cluster, samples }) => ({
      subject: cluster.name,
      heldMs: median(samples.map(({ heldMs }) => heldMs)),
      write: latencyOf(samples.flatMap(({ writesMs }) => writesMs)),
      read: latencyOf(samples.flatMap(({ readsMs }) => readsMs)),
      failures: failuresOf(samples),
      ...(await cluster.probe()),
    })),
  );
}

/** A write needs a round trip to be replicated, and another to be forwarded. A proxy may deliver up to 1 ms early. */
function requireDelayed({ subject, leaderWriteMs, followerWriteMs }: PeerRow, delayMs: number): void {
  const roundTripMs = 2 * (delayMs - 1);
  if (leaderWriteMs < roundTripMs) throw new Error(`the replication of ${subject} bypasses the proxies`);
  if (followerWriteMs < 2 * roundTripMs) throw new Error(`the forwarding of ${subject} bypasses the proxies`);
}

async function compareWaits(cluster: DistantCluster, groupSwitch: GroupCommitSwitch, load: Load): Promise<GroupRow> {
  const samples = { on: [] as Sample[], off: [] as Sample[] };
  let [groups, waited] = [0, 0];
  // Opens the connections that this rate needs.
  await cluster.run({ ...load, seconds: 1 });
  for (let round = 0; round < GROUP_ROUNDS; round++) {
    for (const wait of round % 2 === 0 ? (["on", "off"] as const) : (["off", "on"] as const)) {
      const { pid } = await cluster.leader();
      await groupSwitch.set(pid, wait);
      samples[wait].push(await cluster.run(load));
      const counts = await groupSwitch.set(pid, "on");
      if (wait === "on") [groups, waited] = [groups + counts.groups, waited + counts.waited];
      if ((await cluster.leader()).pid !== pid) process.stdout.write(`The leader changed with the wait ${wait}.\n`);
    }
  }
  return {
    waitedShare: waited / groups,
    on: latencyOf(samples.on.flatMap(({ writesMs }) => writesMs)),
    off: latencyOf(samples.off.flatMap(({ writesMs }) => writesMs)),
    failures: failuresOf([...samples.on, ...samples.off]),
  };
}

function failuresOf(samples: readonly Sample[]): number {
  return samples.flatMap(({ writesMs, readsMs }) => [...writesMs, ...readsMs]).filter((ms) => !Number.isFinite(ms))
    .length;
}

function printPeers(settings: readonly Setting[], { rate }: Options): void {
  process.stdout.write(`\n${rate} writes and ${rate} reads a second over all nodes; times in ms`);
  const latencies = ["write p50", "write p99", "read p50", "read p99"];
  const print = startTable(["nodes", "delay", "real delay", "subject", ...latencies, "failures", "stale reads"]);
  for (const { nodes, delayMs, peers } of settings) {
    for (const { subject, heldMs, write, read, failures, staleShare } of peers) {
      const timesMs = [write.p50Ms, write.p99Ms, read.p50Ms, read.p99Ms];
      print([nodes, delayMs, heldMs, subject, ...timesMs, failures, percent(staleShare)]);
    }
  }
  process.stdout.write(
    "Stale reads: a follower returned the old version right after the leader had acknowledged a write.\n" +
      "OpenBao's standbys read their own copy without asking the leader, so their reads may be stale.\n",
  );
}

function printGroupCommit(settings: readonly Setting[], options: Options): void {
  process.stdout.write(
    `\nGroup commit with its wait on and off, at ${options["group-rate"]} writes a second; times in ms`,
  );
  const print = startTable([
    "nodes",
    "delay",
    "appends that waited",
    "p50 on",
    "p50 off",
    "p99 on",
    "p99 off",
    "failures",
  ]);
  for (const { nodes, delayMs, groupCommit } of settings) {
    const { waitedShare, on, off, failures } = groupCommit;
    print([nodes, delayMs, percent(waitedShare), on.p50Ms, off.p50Ms, on.p99Ms, off.p99Ms, failures]);
  }
}

function percent(share: number): string {
  return `${(share * 100).toFixed(0)} %`;
}
