/**
 * The cost of issuing from a mount that is filled with copies of a stored certificate. A second server has a new mount, and
 * the two take turns, so that a busy machine slows down both.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { type ContestOptions, contest, type Entrant, type Row } from "../contest.ts";
import { fill, startFillable } from "../filled-server.ts";
import { processCpuUs } from "../process-cpu.ts";
import { callOf, serversOf } from "../strongroom.ts";
import { certificateRowPath, issueOne, mountPki } from "./mount.ts";

const IDLE_CPU_US_PER_SECOND = 100_000;
const IDLE_LIMIT_SECONDS = 60;

export async function fullMount(
  { empty, full }: { readonly empty: LocalCluster; readonly full: LocalCluster },
  options: ContestOptions & { readonly directory: string; readonly count: number },
): Promise<readonly Row[]> {
  const { directory, count } = options;
  const file = join(directory, "fill");
  const entrant = await startWithMount(full, { file, work: `+ ${count}` });
  const call = callOf(full, 0);
  const { uuid } = (await call("GET", "sys/mounts/pki"))["data"] as { uuid: string };
  await fill(file, { certificates: { mountUuid: uuid, source: certificateRowPath(await issueOne(call)), count } });
  for (const pid of entrant.subject.pids()) await untilIdle(pid);
  const other = await startWithMount(empty, { file: `${file}-unused`, work: "new mount" });
  const rows = await contest([other, entrant], options);

  const beganMs = performance.now();
  const { status } = await full.request(0, {
    method: "GET",
    path: "pki/certs",
    query: { list: "true", after: "60:00", limit: "100" },
  });
  process.stdout.write(
    `a page of 100 serial numbers: status ${status} in ${(performance.now() - beganMs).toFixed(0)} ms\n`,
  );
  return rows;
}

async function startWithMount(
  cluster: LocalCluster,
  { file, work }: { readonly file: string; readonly work: string },
): Promise<Entrant> {
  await startFillable(cluster, file);
  await cluster.initialize();
  await cluster.openNode(0);
  return { subject: serversOf(cluster), work, recipe: await mountPki(callOf(cluster, 0)) };
}

/** The compactions that the fill has left behind are not a cost of the next request. */
async function untilIdle(pid: number): Promise<void> {
  for (let second = 0; second < IDLE_LIMIT_SECONDS; second++) {
    const before = processCpuUs(pid);
    await sleep(1000);
    if (processCpuUs(pid) - before < IDLE_CPU_US_PER_SECOND) return;
  }
}
