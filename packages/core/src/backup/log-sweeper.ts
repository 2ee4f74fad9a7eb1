/** Removes old segments beside the schedule's job, so that no backup waits for that. */
import { type BackupStore, listSegments, removeOldLog, segmentFolder } from "@strongroom/backup";
import { asError, type Logger } from "@strongroom/runtime";
import type { LeaderStore } from "../background/leader-store.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { keptFromMs } from "./archive-state.ts";
import { type Schedule, type Schedules, storeAt } from "./schedules.ts";

const MAX_ERROR_LENGTH = 1024;

interface LogSweeperParts {
  readonly schedules: Schedules;
  readonly backups: BackupHost;
  readonly logger: Logger;
}

export class LogSweeper {
  readonly #parts: LogSweeperParts;
  /** The schedules that are being swept. Each has the leader for one more sweep, if a backup has ended meanwhile. */
  readonly #sweeps = new Map<string, { next: LeaderStore | undefined }>();

  constructor(parts: LogSweeperParts) {
    this.#parts = parts;
  }

  start(name: string, leader: LeaderStore): void {
    const running = this.#sweeps.get(name);
    if (running === undefined) void this.#run(name, leader);
    else running.next = leader;
  }

  async #run(name: string, first: LeaderStore): Promise<void> {
    const sweep: { next: LeaderStore | undefined } = { next: first };
    this.#sweeps.set(name, sweep);
    for (let leader = sweep.next; leader !== undefined; leader = sweep.next) {
      sweep.next = undefined;
      await this.#sweep(name, leader).catch((error: unknown) => {
        this.#parts.logger.debug("a removal of segments was not recorded", { schedule: name, error: asError(error) });
      });
    }
    this.#sweeps.delete(name);
  }

  async #sweep(name: string, leader: LeaderStore): Promise<void> {
    const { schedules, backups, logger } = this.#parts;
    const { schedule, owner } = await leader.read((tx) => ({
      schedule: schedules.get(tx, name),
      owner: schedules.ownerOf(tx, name),
    }));
    if (schedule?.archive === undefined || schedule.verified === undefined) return;
    const { destination, logWindowSeconds, verified, archive } = schedule;
    const isUnchanged = (now: Schedule | undefined): now is Schedule =>
      now?.createdMs === schedule.createdMs &&
      now.logWindowSeconds === logWindowSeconds &&
      JSON.stringify(now.destination) === JSON.stringify(destination);
    const retention = {
      owner,
      verifiedMs: verified.startMs,
      windowFromMs: keptFromMs(schedule, leader.nowMs()),
      mayGoOn: async () => leader.isCurrent() && isUnchanged(await leader.readLocally((tx) => schedules.get(tx, name))),
    };
    const store = storeAt(destination, backups);
    // The shipper's last upload may arrive after a removal, so only a sweep that begins with no segment is the last one.
    const isLast = !logWindowSeconds && (await hasNoSegment(segmentFolder(store, owner), leader.signal));
    const error = (await removeOldLog(store, retention, leader.signal)).slice(0, MAX_ERROR_LENGTH);
    if (error !== "") logger.warn("old segments could not be removed", { schedule: name, reason: error });
    const isGone = isLast && error === "";
    if (!isGone && error === (archive.removalError ?? "")) return;
    await leader.write((tx) => {
      const now = schedules.get(tx, name);
      if (!isUnchanged(now) || now.archive === undefined) return;
      schedules.put(tx, name, { ...now, archive: isGone ? undefined : { ...now.archive, removalError: error } });
    });
  }
}

/** False if the folder cannot be listed. The removal then reports the reason. */
async function hasNoSegment(folder: BackupStore, signal: AbortSignal): Promise<boolean> {
  try {
    for await (const _segment of listSegments(folder, 0, signal)) return false;
    return true;
  } catch {
    return false;
  }
}
