/**
 * Finds the due jobs of all mounts on the leader, and does them in a lane for each outside connection. It reads only the
 * start of the index of due jobs, so a mount without due work costs nothing and is never built.
 */
import type { Timers } from "@strongroom/runtime";
import { type KeyedRow, mapKey } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { isHeld } from "../background/hold.ts";
import { Lanes } from "../background/lanes.ts";
import { DUE_JOBS, isHeldJob } from "./job-keys.ts";
import type { DueJob, JobRunner } from "./job-runner.ts";

/** `nowMs` returns the log time. */
export function scheduler(runner: JobRunner, timers: Timers, nowMs: () => number): BackgroundTask {
  return {
    name: "scheduler",
    everyMs: 1000,
    wakesOn: (event) => DUE_JOBS.wakes(event, nowMs()),
    run(store) {
      const lanes = new Lanes<DueJob>(store, timers, (jobs) => runner.run(store, jobs));
      const offer = (page: readonly KeyedRow[]): Promise<void> =>
        store.readLocally(async (tx) => {
          const jobs = page.map(({ key }) => ({ key, id: DUE_JOBS.idOf(key) }));
          for (const job of isHeld(tx) ? jobs.filter(({ id }) => !isHeldJob(id)) : jobs) {
            const id = mapKey(job.id);
            if (lanes.has(id)) continue;
            lanes.offer(runner.laneOf(tx, job, store.nowMs()), id, job);
            await tx.pacer.step();
          }
        });
      return lanes.run(DUE_JOBS.search(store, offer));
    },
  };
}
