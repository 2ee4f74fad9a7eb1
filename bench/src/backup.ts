/**
 * `npm run bench -- backup`: a scheduled backup to a folder, and its restore, for each number of secrets. One node
 * serves both the backup and all writes, so no other node hides what the backup costs. The secrets are copies of the
 * rows of one real secret, stored by thousands in a command. `backup-archive.ts` then measures the archived log.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { present } from "@strongroom/runtime";
import { archiveText, measureArchive } from "./backup-archive.ts";
import { AUTO, call, STRONGROOM, statusWith } from "./backup-schedule.ts";
import { fill, startFillable } from "./filled-server.ts";
import { machine } from "./machine.ts";
import { benchOptions } from "./options.ts";
import { processMemory } from "./process-memory.ts";
import { requireWrk, wrkLoad } from "./wrk.ts";

interface Figures {
  readonly secrets: number;
  readonly fileMib: number;
  /** The time includes the verification, and is measured on an idle node. */
  readonly backupSeconds: number;
  readonly restoreSeconds: number;
  /** The highest resident memory during that backup, above the memory before it. */
  readonly addedMib: number;
  readonly writesPerSecond: number;
  readonly writesPerSecondDuringBackup: number;
}

const CLIENTS = 32;
const VALUE_BYTES = 100;
const LOOK_MS = 50;

export async function backupBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    secrets: ["10000", "the sizes to measure, such as 100000,1000000"],
    seconds: [5, "of each measurement of writes"],
    turns: [4, "of writes with and without the archived log"],
    "base-port": [18_860, "first of the nodes' ports"],
    json: ["bench/results/backup.json", "where the figures are written"],
  });
  requireWrk();
  const results: Figures[] = [];
  const { seconds, turns, "base-port": basePort } = values;
  for (const secrets of values.secrets.split(",").map(Number)) {
    const figures = await withCluster({ nodes: 1, basePort }, async (cluster, directory) => {
      await upFilled(cluster, directory, secrets);
      return measure(cluster, { directory, secrets, seconds });
    });
    results.push(figures);
    print(figures);
  }
  const archive = await withCluster({ nodes: 3, basePort }, async (cluster, directory) => {
    await cluster.up();
    return measureArchive(cluster, { directory, seconds, turns });
  });
  process.stdout.write(archiveText(archive));
  mkdirSync(dirname(values.json), { recursive: true });
  writeFileSync(values.json, `${JSON.stringify({ machine, results, archive }, undefined, 2)}\n`);
  process.stdout.write(`\nWritten to ${values.json}\n`);
}

async function withCluster<T>(
  options: { readonly nodes: number; readonly basePort: number },
  use: (cluster: LocalCluster, directory: string) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ ...options, directory, workers: 1 });
  try {
    return await use(cluster, directory);
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function upFilled(cluster: LocalCluster, directory: string, count: number): Promise<void> {
  const file = join(directory, "fill");
  await startFillable(cluster, file);
  await cluster.initialize();
  await cluster.openNode(0);
  await cluster.mountKv();
  await call(cluster, "secret/data/model", { data: { value: "v".repeat(VALUE_BYTES) } });
  const mountUuid = String((await call(cluster, "sys/mounts/secret"))["uuid"]);
  const ms = await fill(file, { secrets: { mountUuid, source: "model", count } });
  await call(cluster, `secret/data/filled/${Math.floor((count - 1) / 1000)}/${count - 1}`);
  process.stdout.write(`${count} secrets were stored in ${(ms / 1000).toFixed(0)} s\n`);
}

async function measure(
  cluster: LocalCluster,
  { directory, secrets, seconds }: { readonly directory: string; readonly secrets: number; readonly seconds: number },
): Promise<Figures> {
  const { apiAddress } = present(cluster.nodes[0], "the cluster has a node");
  const residentMib = (): number => processMemory(present(cluster.nodes[0]?.pid, "the node runs")).residentMib;
  const schedule = (name: string, interval: number) =>
    call(cluster, `${AUTO}/config/${name}`, { storage_type: "local", path_prefix: join(directory, name), interval });
  const writes = async (duration: number): Promise<number> => {
    const load = { targets: [apiAddress], clients: CLIENTS, token: cluster.rootToken, operation: "write" } as const;
    const { perSecond, failures } = await wrkLoad({ ...load, seconds: duration });
    if (failures > 0) throw new Error(`${failures} writes failed`);
    return perSecond;
  };

  // The heap that the filling has grown could hide what a backup adds, so the node starts anew.
  await cluster.kill(0, "SIGTERM");
  await cluster.restart(0);
  await cluster.openNode(0);
  await sleep(2000);
  const beforeMib = residentMib();
  let peakMib = beforeMib;
  const sampling = setInterval(() => {
    peakMib = Math.max(peakMib, residentMib());
  }, LOOK_MS);
  await schedule("idle", 86_400);
  const status = await statusWith(cluster, "idle", "last_snapshot_url").finally(() => clearInterval(sampling));
  const timeOf = (name: string): number => Date.parse(String(status[name])) / 1000;

  await writes(2);
  const before = await writes(seconds);
  await schedule("loaded", 1);
  await statusWith(cluster, "loaded", "snapshot_start");
  const backupSeconds = timeOf("last_snapshot_end") - timeOf("last_snapshot_start");
  // The writes must not outlast the backup, since the pause before the next one would count.
  const during = await writes(Math.max(1, Math.min(seconds, Math.floor(backupSeconds))));
  await cluster.kill(0);

  const startMs = performance.now();
  const file = fileURLToPath(String(status["last_snapshot_url"]));
  const restore = ["operator", "raft", "snapshot", "restore", `-data-dir=${join(directory, "restored")}`, file];
  await promisify(execFile)(STRONGROOM, restore);
  return {
    secrets,
    fileMib: Number(status["last_success_bytes"]) / 2 ** 20,
    backupSeconds,
    restoreSeconds: (performance.now() - startMs) / 1000,
    addedMib: peakMib - beforeMib,
    writesPerSecond: before,
    writesPerSecondDuringBackup: during,
  };
}

function print(figures: Figures): void {
  const { secrets, fileMib, backupSeconds, restoreSeconds, addedMib, writesPerSecond: before } = figures;
  const during = figures.writesPerSecondDuringBackup;
  process.stdout.write(
    `${secrets} secrets, ${fileMib.toFixed(0)} MiB: backup ${backupSeconds.toFixed(1)} s, restore ${restoreSeconds.toFixed(1)} s, ` +
      `memory +${addedMib.toFixed(0)} MiB, writes ${before.toFixed(0)}/s before and ${during.toFixed(0)}/s meanwhile ` +
      `(${(during / before).toFixed(2)})\n`,
  );
}
