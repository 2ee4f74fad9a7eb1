/**
 * Distant nodes with read leases off and on: the latency of reads at the followers and of writes at the leader, stale reads,
 * and the pause of writes when a node that has had reads stops responding.
 */
import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@strongroom/runtime/testing";
import { turnsOf } from "../contest.ts";
import { median } from "../median.ts";
import { openLoop } from "../open-loop.ts";
import { machineIdleUs } from "../process-cpu.ts";
import { quantile } from "../quantile.ts";
import { startTable } from "../table.ts";
import type { DistantCluster } from "./distant-cluster.ts";
import type { Latency, LoadRow } from "./lease-table.ts";

export interface LeaseLoad {
  readonly delayMs: number;
  readonly writesPerSecond: number;
  /** The measured time of each round. */
  readonly seconds: number;
  readonly rounds: number;
  readonly warmUpSeconds: number;
}

export interface PauseRow {
  readonly stopped: "follower" | "leader";
  readonly leases: LoadRow["leases"];
  /** The latency of a write that began when the node stopped, in each trial. */
  readonly pausesMs: readonly number[];
}

interface Round {
  readonly quietMs: number[];
  readonly newestMs: number[];
  readonly writesMs: number[];
  checkedReads: number;
  staleReads: number;
  failures: number;
  busyShare: number;
}

const MODES = ["off", "on"] as const;
/** Half of them ask for the secret that was written last. */
const TIMED_READS_PER_SECOND = 80;
const TRIALS = 3;
const ATTEMPTS = 20;
/** The load writes this many secrets, so that two writes of one do not overlap. As many others are only read. */
const KEYS = 100;
const BODY = JSON.stringify({ data: { value: "v".repeat(480) } });
/** Long enough for every node to apply the setting, or to catch up, and to get a lease. */
const SETTLE_MS = 1_000;
/** Without spare connections to each node, a short pause would be followed by handshakes, which prolong it. */
const CONNECTIONS = 24;

/** Measures each cluster with leases off and on, in alternating rounds. A failed request is counted, and has no time. */
export async function compareLeases(clusters: readonly DistantCluster[], load: LeaseLoad): Promise<readonly LoadRow[]> {
  const variants = MODES.flatMap((leases) => clusters.map((cluster) => ({ cluster, leases, rounds: [] as Round[] })));
  const alone = turnsOf(clusters);
  const enter = async ({ cluster, leases }: (typeof variants)[number]): Promise<void> => {
    await alone(cluster.subject);
    await patiently(() => cluster.setReadLeases(leases === "on"));
  };
  try {
    // Leases have code of their own, which V8 must compile too.
    for (const variant of variants) {
      await enter(variant);
      await variant.cluster.warmUp(load.warmUpSeconds / MODES.length);
    }
    for (const { network } of clusters) network.delayAll(load.delayMs);
    for (let round = 0; round < load.rounds; round++) {
      for (const variant of round % 2 === 0 ? variants : variants.toReversed()) {
        await enter(variant);
        variant.rounds.push(await runRound(variant.cluster, load, new SeededRandom(1 + round)));
      }
    }
  } finally {
    await alone(undefined);
  }
  return variants.map(({ cluster, leases, rounds }) => ({
    nodes: cluster.nodes().length,
    subject: cluster.name,
    leases,
    quietRead: latencyOf(rounds.flatMap(({ quietMs }) => quietMs)),
    newestRead: latencyOf(rounds.flatMap(({ newestMs }) => newestMs)),
    write: latencyOf(rounds.flatMap(({ writesMs }) => writesMs)),
    roundsWriteP99Ms: rounds.map(({ writesMs }) => latencyOf(writesMs).p99Ms),
    busyShare: median(rounds.map(({ busyShare }) => busyShare)),
    checkedReads: rounds.reduce((sum, { checkedReads }) => sum + checkedReads, 0),
    staleReads: rounds.reduce((sum, { staleReads }) => sum + staleReads, 0),
    failures: rounds.reduce((sum, { failures }) => sum + failures, 0),
  }));
}

/** Stops a follower and the leader, with leases off and on, and prints how long writes pause. */
export async function comparePauses(cluster: DistantCluster): Promise<readonly PauseRow[]> {
  const pauses: PauseRow[] = [];
  const print = startTable(["stopped", "leases", "pauses of writes, ms"]);
  for (const stopped of ["follower", "leader"] as const) {
    for (const leases of MODES) {
      await cluster.setReadLeases(leases === "on");
      const pausesMs: number[] = [];
      for (let trial = 0; trial < TRIALS; trial++) pausesMs.push(Math.round(await measurePause(cluster, stopped)));
      pauses.push({ stopped, leases, pausesMs });
      print([stopped, leases, pausesMs.join(" ")]);
    }
  }
  return pauses;
}

export function latencyOf(valuesMs: readonly number[]): Latency {
  return { p50Ms: quantile(valuesMs, 0.5), p99Ms: quantile(valuesMs, 0.99) };
}

/** Timed reads arrive at random. A further read follows every second acknowledgement at once, where a stale one is likeliest. */
async function runRound(cluster: DistantCluster, load: LeaseLoad, random: SeededRandom): Promise<Round> {
  const { target: leader } = await cluster.leader();
  const followers = cluster.nodes().filter(({ target }) => target !== leader);
  const pathOf = (key: number): string => `secret/data/bench/${key}`;
  for (const { target } of cluster.nodes())
    await patiently(() => Promise.all(Array.from({ length: CONNECTIONS }, () => cluster.send(target, pathOf(KEYS)))));
  const round: Round = {
    quietMs: [],
    newestMs: [],
    writesMs: [],
    checkedReads: 0,
    staleReads: 0,
    failures: 0,
    busyShare: 0,
  };
  const measuredFromMs = performance.now() + SETTLE_MS;
  const time = (into: number[], dueMs: number): void => {
    if (dueMs >= measuredFromMs) into.push(performance.now() - dueMs);
  };
  let newest = { path: pathOf(0), version: 0 };
  let writes = 0;
  const read = (path: string): Promise<string> =>
    cluster.send(String(followers[random.below(followers.length)]?.target), path);
  const readNewest = async (): Promise<void> => {
    const { path, version } = newest;
    const { data } = JSON.parse(await read(path)) as { data: { metadata: { version: number } } };
    round.checkedReads++;
    if (data.metadata.version < version) round.staleReads++;
  };
  const write = async (dueMs: number): Promise<void> => {
    const number = writes++;
    const path = pathOf(number % KEYS);
    const { data } = JSON.parse(await cluster.send(leader, path, BODY)) as { data: { version: number } };
    time(round.writesMs, dueMs);
    newest = { path, version: data.version };
    if (number % 2 === 0) await readNewest();
  };
  const timedRead = async (dueMs: number): Promise<void> => {
    const isQuiet = random.chance(50);
    await (isQuiet ? read(pathOf(KEYS + random.below(KEYS))) : readNewest());
    time(isQuiet ? round.quietMs : round.newestMs, dueMs);
  };
  const causes = new Set<string>();
  const failed = (error: Error): void => {
    round.failures++;
    causes.add(error.message);
  };
  const readGapMs = (): number => (-Math.log((random.below(2 ** 30) + 1) / 2 ** 30) * 1000) / TIMED_READS_PER_SECOND;
  const seconds = SETTLE_MS / 1000 + load.seconds;
  const [startMs, idleUs] = [performance.now(), machineIdleUs()];
  await Promise.all([
    openLoop({ gapMs: () => 1000 / load.writesPerSecond, seconds }, (dueMs) => write(dueMs).catch(failed)),
    openLoop({ gapMs: readGapMs, seconds }, (dueMs) => timedRead(dueMs).catch(failed)),
  ]);
  round.busyShare = 1 - (machineIdleUs() - idleUs) / 1000 / (performance.now() - startMs) / availableParallelism();
  if (causes.size > 0) process.stdout.write(`Requests to ${cluster.name} failed: ${[...causes].join(", ")}\n`);
  return round;
}

/** Repeats a step that is not measured, since a cluster may need an election after its pause. */
async function patiently(step: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await step();
      return;
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
      await sleep(SETTLE_MS);
    }
  }
}

/** A stopped process closes no connection, which is the slowest kind of death for its peers to notice. */
async function measurePause(cluster: DistantCluster, stopped: PauseRow["stopped"]): Promise<number> {
  const path = "secret/data/bench/0";
  for (const endMs = performance.now() + SETTLE_MS; performance.now() < endMs; await sleep(50)) {
    await Promise.all(cluster.nodes().map(({ target }) => cluster.send(target, path)));
  }
  const leader = await cluster.leader();
  const follower = cluster.nodes().find(({ target }) => target !== leader.target);
  if (follower === undefined) throw new Error("the cluster has no follower");
  const [victim, survivor] = stopped === "leader" ? [leader, follower] : [follower, leader];
  process.kill(victim.pid, "SIGSTOP");
  try {
    const startMs = performance.now();
    await cluster.send(survivor.target, path, BODY);
    return performance.now() - startMs;
  } finally {
    process.kill(victim.pid, "SIGCONT");
  }
}
