/** The leader keeps the schedule `main` as the `backups` block of its configuration describes it. */
import { isDeepStrictEqual } from "node:util";
import { type BackgroundTask, isCopy, isHeld } from "@strongroom/core/background";
import type { ScheduleSettings } from "@strongroom/core/backup";
import type { CoreDependencies, CoreServices } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { isEmptyCluster } from "../common/empty-cluster.ts";
import { saveSchedule } from "./save-schedule.ts";
import { DEFAULT_FILE_PREFIX } from "./schedule-fields.ts";

const NAME = "main";

/** Returns no task for a node without the block. */
export function configuredSchedule(services: Pick<CoreServices, "dependencies" | "schedules">): BackgroundTask[] {
  const { schedules, dependencies } = services;
  const { configuredBackups, store } = dependencies;
  if (configuredBackups === undefined) return [];
  const task: BackgroundTask = {
    name: "configured-schedule",
    everyMs: 2_000,
    async run(leader) {
      const configured = await configuredBackups();
      const changed = (tx: Transaction): ScheduleSettings | undefined => {
        // A test copy must not write into the store of its original.
        if (isCopy(tx) && !isHeld(tx)) return undefined;
        const before = schedules.get(tx, NAME);
        const settings = { ...configured, filePrefix: before?.filePrefix ?? DEFAULT_FILE_PREFIX };
        return before !== undefined && isSame(before, settings) ? undefined : settings;
      };
      if ((await leader.readLocally(changed)) === undefined) return;
      {
        // A set-up discards a cluster that was never used, and its backups would keep the next one from being created.
        using snapshot = store.localSnapshot();
        if (await isEmptyCluster(snapshot)) return;
      }
      await leader.write((tx) => {
        const settings = changed(tx);
        if (settings !== undefined) saveSchedule(services, tx, { name: NAME, settings, nowMs: leader.nowMs() });
      });
    },
  };
  return [task];
}

/** Throws `LogicalError` for a change of a schedule that the leader would undo. */
export function refuseConfigured({ configuredBackups }: CoreDependencies, name: string): void {
  if (name !== NAME || configuredBackups === undefined) return;
  throw refused(
    `the schedule ${NAME} follows the backups block of the nodes' configuration: change it there, or in the chart's value server.backups`,
  );
}

/** Compares as a row would store both, which leaves out undefined members. */
function isSame(before: ScheduleSettings, settings: ScheduleSettings): boolean {
  const stored = (value: object): unknown => JSON.parse(JSON.stringify(value));
  return isDeepStrictEqual(stored(before), stored({ ...before, ...settings }));
}
