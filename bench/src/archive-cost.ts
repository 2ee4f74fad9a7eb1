/**
 * `npm run bench -- archive-cost`: what it costs to archive the log and the audit records. Three nodes take reads and writes
 * at full load, in turns with and without a schedule. Then they are idle, and the new files of the store are counted.
 */
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LocalCluster } from "@strongroom/cli";
import { AUTO, call, startArchive } from "./backup-schedule.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { KEYS, kvBody, type Load, requireWrk, wrkLoad } from "./wrk.ts";

interface Turns {
  readonly cluster: LocalCluster;
  readonly folder: string;
  readonly turns: number;
  readonly seconds: number;
  readonly leadInSeconds: number;
}

const NODES = 3;
const CLIENTS = 64;
const SCHEDULE = "cost";
const LOOK_MS = 250;

export async function archiveCostBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    turns: [3, "of each operation with and without the archive"],
    seconds: [30, "of each turn; records are archived every 30 seconds, so use a multiple of that"],
    "lead-in": [30, "seconds of load before each turn, whose records the turn archives in place of its own last ones"],
    idle: [180, "seconds in which the files of the idle cluster are counted"],
    "base-port": [18_860, "first of the nodes' ports"],
    json: ["bench/results/archive-cost.json", "where the figures are written"],
  });
  requireWrk();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ nodes: NODES, basePort: values["base-port"], directory, workers: 1 });
  try {
    await cluster.up();
    const folder = join(directory, "archive");
    const idle = await measureIdle(cluster, folder, values.idle);
    process.stdout.write(
      `idle: ${idle.ofLog.toFixed(2)} files a minute for the log, and ${idle.ofRecords.toFixed(2)} of each member for its records\n`,
    );
    for (let key = 0; key <= KEYS; key++) await call(cluster, `secret/data/bench/${key}`, JSON.parse(kvBody()));
    const turns = { cluster, folder, turns: values.turns, seconds: values.seconds, leadInSeconds: values["lead-in"] };
    const rates = { read: await measureRate("read", turns), write: await measureRate("write", turns) };
    mkdirSync(dirname(values.json), { recursive: true });
    writeFileSync(values.json, `${JSON.stringify({ machine, ...rates, idle }, undefined, 2)}\n`);
    process.stdout.write(`\nWritten to ${values.json}\n`);
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** `keptRate` is the median of the ratios of neighbouring turns. */
async function measureRate(operation: Load["operation"], { cluster, folder, turns, seconds, leadInSeconds }: Turns) {
  const targets = cluster.nodes.map(({ apiAddress }) => apiAddress);
  const load = { targets, clients: CLIENTS, token: cluster.rootToken, operation };
  const rate = async (): Promise<number> => {
    await wrkLoad({ ...load, seconds: leadInSeconds });
    const { failures, perSecond } = await wrkLoad({ ...load, seconds });
    if (failures > 0) throw new Error(`${failures} requests failed`);
    return perSecond;
  };
  const pairs: { readonly plain: number; readonly archived: number }[] = [];
  for (let turn = 0; turn < turns; turn++) {
    const before = turn % 2 === 0 ? await rate() : undefined;
    const archived = await withArchive(cluster, folder, rate);
    pairs.push({ plain: before ?? (await rate()), archived });
  }
  const perSecond = median(pairs.map(({ plain }) => plain));
  const perSecondArchived = median(pairs.map(({ archived }) => archived));
  const keptRate = median(pairs.map(({ plain, archived }) => archived / plain));
  process.stdout.write(
    `${operation}: ${perSecond.toFixed(0)}/s without and ${perSecondArchived.toFixed(0)}/s with the archive (${keptRate.toFixed(2)})\n`,
  );
  return { perSecond, perSecondArchived, keptRate };
}

/** Counts files a minute. It first waits until the records of its own requests are archived. */
function measureIdle(cluster: LocalCluster, folder: string, seconds: number) {
  return withArchive(cluster, folder, async () => {
    const files = (): string[] => globSync(["*.*", "*/*.*"], { cwd: folder });
    await sleep(Math.min(seconds, 45) * 1000);
    const before = new Set(files());
    const seen = new Set<string>();
    for (const endMs = performance.now() + seconds * 1000; performance.now() < endMs; await sleep(LOOK_MS))
      for (const name of files()) if (!before.has(name)) seen.add(name);
    const ofRecords = [...seen].filter((name) => name.startsWith("audit-")).length;
    return { ofLog: ((seen.size - ofRecords) * 60) / seconds, ofRecords: (ofRecords * 60) / seconds / NODES };
  });
}

async function withArchive<T>(cluster: LocalCluster, folder: string, work: () => Promise<T>): Promise<T> {
  await startArchive(cluster, SCHEDULE, folder);
  const result = await work();
  const { archive_behind_since: behind, archive_gap_from: gap } = await call(cluster, `${AUTO}/status/${SCHEDULE}`);
  if (behind || gap) throw new Error("the archive fell behind");
  await cluster.request(0, { method: "DELETE", path: `${AUTO}/config/${SCHEDULE}` });
  // The nodes look at the schedules once a second.
  await sleep(2000);
  rmSync(folder, { recursive: true, maxRetries: 5 });
  return result;
}
