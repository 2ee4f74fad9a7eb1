/** `npm run bench -- move-cost`: how the cost of an operation on a folder grows with the number of its secrets. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { type MemoryCluster, openCluster } from "@strongroom/system/testing";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";
import { promotionScene } from "./promotion-cost.ts";

/** Fills a new folder with `count` secrets, and returns the request that is measured. */
type Scene = (cluster: MemoryCluster, folder: string, count: number) => Promise<() => Promise<unknown>>;

const SIZES = [50, 500] as const;
const MAX_RATIO = 12;

const SCENES: Readonly<Record<string, Scene>> = {
  move: async (cluster, folder, count) => {
    for (let i = 0; i < count; i++) await cluster.put(`${folder}/${i}`, { password: `${i}` });
    return () => moveFolder(cluster, folder);
  },
  "move, a tenth with a rotation and a tenth with a reference": async (cluster, folder, count) => {
    for (let i = 0; i < count; i++) await cluster.put(`${folder}/${i}`, { password: `${i}` });
    for (let i = 0; i < count; i += 10) {
      await cluster.write(`secret/rotation/${folder}/${i}`, { period: "720h", key: "password" });
      await cluster.write(`secret/references/${folder}/${i + 1}`, { keys: { copy: `secret/${folder}/0#password` } });
    }
    return () => moveFolder(cluster, folder);
  },
  "kv promote, with its plan": promotionScene,
};

export async function moveCostBench(args: readonly string[]): Promise<void> {
  const { rounds, json } = benchOptions(args, {
    rounds: [5, "for each size, after one that warms up"],
    json: ["bench/results/move-cost.json", "where the figures are written"],
  });
  const results = [];
  for (const [name, scene] of Object.entries(SCENES)) {
    const cpuMs = SIZES.map((): number[] => []);
    for (let round = 0; round <= rounds; round++) {
      for (const [index, count] of SIZES.entries()) {
        const spent = await cpuMsOf(scene, count);
        if (round > 0) cpuMs[index]?.push(spent);
      }
    }
    const [smallMs = 0, largeMs = 0] = cpuMs.map((each) => Math.round(10 * median(each)) / 10);
    const ratio = Math.round((10 * largeMs) / smallMs) / 10;
    process.stdout.write(
      `${name}: ${SIZES[0]} in ${smallMs} ms of CPU, ${SIZES[1]} in ${largeMs} ms, ${ratio} times\n`,
    );
    if (ratio > MAX_RATIO) process.exitCode = 1;
    results.push({ name, smallMs, largeMs, ratio });
  }
  mkdirSync(dirname(json), { recursive: true });
  writeFileSync(json, `${JSON.stringify({ machine, sizes: SIZES, results }, undefined, 2)}\n`);
}

/** One node in memory, so that no sync of a disk hides the growth. */
async function cpuMsOf(scene: Scene, count: number): Promise<number> {
  const cluster = await openCluster();
  try {
    await cluster.write("sys/mounts/secret", { type: "kv-v2" });
    const request = await scene(cluster, "shop", count);
    const start = process.threadCpuUsage();
    await request();
    const { user, system } = process.threadCpuUsage(start);
    return (user + system) / 1000;
  } finally {
    await cluster.close();
  }
}

function moveFolder(cluster: MemoryCluster, folder: string): Promise<unknown> {
  return cluster.write(`secret/move/${folder}`, { destination: "secret/moved", recursive: true });
}
