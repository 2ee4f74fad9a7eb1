/** The cost of issuing on one node, before and after its mount is filled with copies of a stored certificate. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { type ContestOptions, contest, type Row } from "../contest.ts";
import { fill, startFillable } from "../filled-server.ts";
import { processCpuUs } from "../process-cpu.ts";
import { callOf, serversOf } from "../strongroom.ts";
import { certificateRowPath, issueOne, mountPki } from "./mount.ts";

const IDLE_CPU_US_PER_SECOND = 100_000;
const IDLE_LIMIT_SECONDS = 60;

export async function fullMount(
  cluster: LocalCluster,
  options: ContestOptions & { readonly directory: string; readonly count: number },
): Promise<readonly Row[]> {
  const { directory, count } = options;
  const file = join(directory, "fill");
  await startFillable(cluster, file);
  await cluster.initialize();
  await cluster.openNode(0);
  const call = callOf(cluster, 0);
  const entrant = { subject: serversOf(cluster), recipe: await mountPki(call) };
  const before = await contest([{ ...entrant, work: "new mount" }], options);

  const { uuid } = (await call("GET", "sys/mounts/pki"))["data"] as { uuid: string };
  await fill(file, { certificates: { mountUuid: uuid, source: certificateRowPath(await issueOne(call)), count } });
  for (const pid of entrant.subject.pids()) await untilIdle(pid);
  const after = await contest([{ ...entrant, work: `+ ${count}` }], { ...options, warmUpSeconds: 2 });

  const beganMs = performance.now();
  const { status } = await cluster.request(0, {
    method: "GET",
    path: "pki/certs",
    query: { list: "true", after: "60:00", limit: "100" },
  });
  process.stdout.write(
    `a page of 100 serial numbers: status ${status} in ${(performance.now() - beganMs).toFixed(0)} ms\n`,
  );
  return [...before, ...after];
}

/** The compactions that the fill has left behind are not a cost of the next request. */
async function untilIdle(pid: number): Promise<void> {
  for (let second = 0; second < IDLE_LIMIT_SECONDS; second++) {
    const before = processCpuUs(pid);
    await sleep(1000);
    if (processCpuUs(pid) - before < IDLE_CPU_US_PER_SECOND) return;
  }
}
