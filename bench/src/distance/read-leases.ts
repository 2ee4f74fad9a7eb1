/**
 * Three distant nodes with read leases off and on, in alternating rounds: the latency of reads at the followers and of
 * writes at the leader, stale reads, and the pause of writes when a node that has had reads stops responding.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@strongroom/runtime/testing";
import { openLoop } from "../open-loop.ts";
import { quantile } from "../quantile.ts";
import { startTable } from "../table.ts";
import type { DistantCluster } from "./distant-cluster.ts";

export interface LeaseFigures {
  readonly loads: readonly LoadRow[];
  readonly pauses: readonly PauseRow[];
}

interface LoadRow {
  readonly writesPerSecond: number;
  readonly leases: Mode;
  readonly readP50Ms: number;
  readonly readP99Ms: number;
  readonly writeP50Ms: number;
  readonly writeP99Ms: number;
  readonly reads: number;
  readonly staleReads: number;
}

interface PauseRow {
  readonly stopped: "follower" | "leader";
  readonly leases: Mode;
  /** The latency of a write that began when the node stopped, in each trial. */
  readonly pausesMs: readonly number[];
}

interface Samples {
  readonly readsMs: number[];
  readonly writesMs: number[];
  staleReads: number;
}

type Mode = "off" | "on";

const MODES = ["off", "on"] as const;
const WRITE_RATES = [1, 100];
const READS_PER_SECOND = 50;
const ROUNDS = 2;
const TRIALS = 3;
/** So many that two writes of one secret do not overlap. */
const KEYS = 100;
const BODY = JSON.stringify({ data: { value: "v".repeat(480) } });
/** Long enough for every node to apply the setting, or to catch up, and to get a lease. */
const SETTLE_MS = 1_000;

/** Measures each load for `seconds` in each round, and prints the figures. A failed request ends the run. */
export async function compareLeases(cluster: DistantCluster, seconds: number): Promise<LeaseFigures> {
  const loads: LoadRow[] = [];
  for (const rate of WRITE_RATES) loads.push(...(await measureLoad(cluster, rate, seconds)));
  const printLoad = startTable([
    "writes/s",
    "leases",
    "read p50",
    "read p99",
    "write p50",
    "write p99",
    "reads",
    "stale",
  ]);
  for (const { writesPerSecond, leases, readP50Ms, readP99Ms, writeP50Ms, writeP99Ms, reads, staleReads } of loads) {
    printLoad([writesPerSecond, leases, readP50Ms, readP99Ms, writeP50Ms, writeP99Ms, reads, staleReads]);
  }
  const pauses: PauseRow[] = [];
  const printPause = startTable(["stopped", "leases", "pauses of writes, ms"]);
  for (const stopped of ["follower", "leader"] as const) {
    for (const leases of MODES) {
      await cluster.setReadLeases(leases === "on");
      const pausesMs: number[] = [];
      for (let trial = 0; trial < TRIALS; trial++) pausesMs.push(Math.round(await measurePause(cluster, stopped)));
      pauses.push({ stopped, leases, pausesMs });
      printPause([stopped, leases, pausesMs.join(" ")]);
    }
  }
  return { loads, pauses };
}

async function measureLoad(cluster: DistantCluster, writesPerSecond: number, seconds: number): Promise<LoadRow[]> {
  const empty = (): Samples => ({ readsMs: [], writesMs: [], staleReads: 0 });
  const samples = { off: empty(), on: empty() };
  for (let round = 0; round < ROUNDS; round++) {
    for (const leases of round % 2 === 0 ? MODES : MODES.toReversed()) {
      await cluster.setReadLeases(leases === "on");
      await runLoad(cluster, { writesPerSecond, seconds: SETTLE_MS / 1000 }, empty());
      await runLoad(cluster, { writesPerSecond, seconds }, samples[leases]);
    }
  }
  return MODES.map((leases) => {
    const { readsMs, writesMs, staleReads } = samples[leases];
    return {
      writesPerSecond,
      leases,
      readP50Ms: quantile(readsMs, 0.5),
      readP99Ms: quantile(readsMs, 0.99),
      writeP50Ms: quantile(writesMs, 0.5),
      writeP99Ms: quantile(writesMs, 0.99),
      reads: readsMs.length,
      staleReads,
    };
  });
}

/** Reads ask for the secret that was written last: at random times, and once at the moment of each acknowledgement. */
async function runLoad(
  cluster: DistantCluster,
  { writesPerSecond, seconds }: { readonly writesPerSecond: number; readonly seconds: number },
  samples: Samples,
): Promise<void> {
  const { target: leader } = await cluster.leader();
  const followers = cluster.nodes().filter(({ target }) => target !== leader);
  const random = new SeededRandom(1);
  let newest = { path: "secret/data/bench/0", version: 0 };
  let writes = 0;
  const failures: unknown[] = [];
  const read = async (): Promise<void> => {
    const { path, version } = newest;
    const answer = await cluster.send(String(followers[random.below(followers.length)]?.target), path);
    const { data } = JSON.parse(answer) as { data: { metadata: { version: number } } };
    if (data.metadata.version < version) samples.staleReads++;
  };
  const write = async (dueMs: number): Promise<void> => {
    const path = `secret/data/bench/${writes++ % KEYS}`;
    const { data } = JSON.parse(await cluster.send(leader, path, BODY)) as { data: { version: number } };
    samples.writesMs.push(performance.now() - dueMs);
    newest = { path, version: data.version };
    await read();
  };
  const timedRead = async (dueMs: number): Promise<void> => {
    await read();
    samples.readsMs.push(performance.now() - dueMs);
  };
  const failed = (error: unknown): void => void failures.push(error);
  const readGapMs = (): number => (-Math.log((random.below(2 ** 30) + 1) / 2 ** 30) * 1000) / READS_PER_SECOND;
  await Promise.all([
    openLoop({ gapMs: () => 1000 / writesPerSecond, seconds }, (dueMs) => write(dueMs).catch(failed)),
    openLoop({ gapMs: readGapMs, seconds }, (dueMs) => timedRead(dueMs).catch(failed)),
  ]);
  if (failures.length > 0) throw new AggregateError(failures, "requests failed");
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
