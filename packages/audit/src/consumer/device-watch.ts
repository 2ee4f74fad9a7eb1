/** Raises and clears the conditions of a node's audit devices. */
import { dirname } from "node:path";
import type { Clock, Metrics, NodeCondition } from "@strongroom/runtime";
import { diskLevel, mebibytes, spareBytes } from "@strongroom/storage";
import {
  AUDIT_DEVICE_FAILING,
  AUDIT_DEVICE_PAUSED,
  AUDIT_DEVICE_SHARES_DISK,
  AUDIT_RECORDS_DROPPED,
} from "../audit-conditions.ts";
import type { DeviceStatus } from "./device-consumer.ts";

/** A device that is behind by less has caught up. On a busy node the lag is never 0. */
const CAUGHT_UP_BYTES = 1024 * 1024;

export class DeviceWatch {
  readonly #minFreeBytes: number;
  readonly #failing: NodeCondition;
  readonly #paused: NodeCondition;
  readonly #sharing: NodeCondition;
  readonly #dropped: NodeCondition;
  /** The records that each device has lost since it was last up to date. */
  readonly #lost = new Map<string, number>();
  #haveAllWorked = false;

  constructor(minFreeBytes: number, { metrics, clock }: { readonly metrics: Metrics; readonly clock: Clock }) {
    this.#minFreeBytes = minFreeBytes;
    this.#failing = metrics.condition(AUDIT_DEVICE_FAILING, clock);
    this.#paused = metrics.condition(AUDIT_DEVICE_PAUSED, clock);
    this.#sharing = metrics.condition(AUDIT_DEVICE_SHARES_DISK, clock);
    this.#dropped = metrics.condition(AUDIT_RECORDS_DROPPED, clock);
  }

  lost(device: string, records: number): void {
    const total = (this.#lost.get(device) ?? 0) + records;
    this.#lost.set(device, total);
    this.#dropped.raise({ name: device, detail: `it has lost ${total} records` });
  }

  /** Takes the statuses of all devices, and the path of one that has had no result yet. */
  judge(statuses: readonly DeviceStatus[], untried?: string): void {
    const errorsOf = (arePaused: boolean) =>
      statuses
        .filter(({ error, isPaused = false }) => error !== "" && isPaused === arePaused)
        .map(({ path, error }) => ({ name: path, detail: error }));
    this.#failing.set(errorsOf(false));
    this.#paused.set(errorsOf(true));
    this.#sharing.set(statuses.flatMap((status) => this.#tightlyShared(status)));
    for (const device of this.#lost.keys()) {
      const status = statuses.find(({ path }) => path === device);
      if (status !== undefined && (status.error !== "" || status.lagBytes >= CAUGHT_UP_BYTES)) continue;
      this.#lost.delete(device);
      this.#dropped.clear(device);
    }
    if (this.#lost.size === 0) this.#dropped.set([]);
    this.#haveAllWorked ||= untried === undefined && statuses.every(({ error }) => error === "");
    if (!this.#haveAllWorked) this.#dropped.doubt("a device may have lost records before the node's start");
    if (untried === undefined) return;
    for (const each of [this.#failing, this.#paused, this.#sharing])
      each.doubt(`${untried} has not taken a record yet`);
  }

  #tightlyShared({ path, sharedFile, error }: DeviceStatus): readonly { name: string; detail: string }[] {
    if (sharedFile === undefined || error !== "") return [];
    try {
      const level = diskLevel(dirname(sharedFile), this.#minFreeBytes);
      const isRaised = this.#sharing.state().subjects.some(({ name }) => name === path);
      if (spareBytes(level, "anything") >= (isRaised ? level.lowBytes : 0)) return [];
      const detail = `${mebibytes(level.freeBytes)} are free beside ${sharedFile}`;
      return [{ name: path, detail }];
    } catch {
      // The directory is gone, and the device's next write reports that.
      return [];
    }
  }
}
