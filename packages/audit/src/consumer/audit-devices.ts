/**
 * The audit devices of one node: a consumer for each device in the cluster's table, and the retention of the node's own
 * streams. It runs in one worker; a file shares the devices' status with the others.
 */

import { asError, type Cancel, type Metrics, type Random, type RuntimeParts, Slots, utf8 } from "@strongroom/runtime";
import { type AuditDeviceMetrics, auditDeviceMetrics } from "../audit-metrics.ts";
import type { DeviceConfig } from "../devices/device.ts";
import { type DeviceWorld, openDevice } from "../devices/open-device.ts";
import { parseDevice } from "../devices/options.ts";
import type { AuditSalt, SaltSource } from "../salt.ts";
import type { HeadUpdate } from "../signing/head-update.ts";
import type { ControlEvent } from "../stream/control-record.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { DeviceConsumer, type DeviceStatus } from "./device-consumer.ts";
import { DeviceWatch } from "./device-watch.ts";
import { HistoryWatch } from "./history-watch.ts";
import { RecordRoom } from "./record-room.ts";
import { enforceRetention, type RetentionConsumer, type RetentionOptions } from "./retention.ts";
import { Rewriter } from "./rewrite.ts";
import { DEVICE_STATUS_FILE } from "./status-file.ts";

export interface AuditDevicesOptions extends RetentionOptions {
  readonly fileDirectories: readonly string[];
  readonly ownDirectories: readonly string[];
  /** The budget of devices whose files are on the node's own disk. */
  readonly minFreeBytes: number;
  /** The interval between checks of the retained segments. */
  readonly retentionIntervalMs?: number;
}

export interface AuditDevicesParts extends RuntimeParts {
  readonly disk: AuditDisk;
  readonly salt: AuditSalt;
  readonly random: Random;
  readonly metrics: Metrics;
  readonly stdout: (bytes: Uint8Array) => Promise<void>;
  /** Adds a record to this worker's own stream. */
  readonly record: (event: ControlEvent) => void;
  /** The source of the key that signs expiry markers. */
  readonly keys?: SaltSource;
}

interface Running {
  readonly config: DeviceConfig;
  /** Undefined for a device that this node cannot have; `error` gives the reason. */
  readonly consumer: DeviceConsumer | undefined;
  readonly error: string;
  /** True if the device's options make this or other devices receive records in another form. */
  readonly converts?: boolean;
}

const STATUS_MS = 1000;
const RETENTION_MS = 10_000;
/** The intervals between two measurements of the disk. A flood of requests can fill a small one within seconds. */
const ROOM_MS = { ample: 1000, tight: 100 } as const;
/** The process has four threads for file operations; a file system that hangs must not occupy all. */
const FILE_SLOTS = 2;

export class AuditDevices {
  readonly #options: AuditDevicesOptions;
  readonly #parts: AuditDevicesParts;
  readonly #world: DeviceWorld;
  readonly #running = new Map<string, Running>();
  readonly #metrics: AuditDeviceMetrics;
  readonly #room: RecordRoom;
  readonly #history: HistoryWatch;
  /** Set once the devices are known. A sealed node cannot read them, and deletes nothing that one may still need. */
  #watch: DeviceWatch | undefined;
  readonly #cancels: Cancel[] = [];
  #cancelRoom: Cancel = () => {};
  #changing: Promise<void> = Promise.resolve();
  /** The last stored status. */
  #written = "";
  #writing = false;

  constructor(options: AuditDevicesOptions, parts: AuditDevicesParts) {
    this.#options = options;
    this.#parts = parts;
    this.#world = { ...options, ...parts, slots: new Slots(FILE_SLOTS) };
    this.#metrics = auditDeviceMetrics(parts.metrics);
    this.#room = new RecordRoom(parts);
    this.#history = new HistoryWatch(options, parts);
  }

  start(): void {
    const { timers } = this.#parts;
    this.#cancels.push(
      timers.every(STATUS_MS, () => this.#report()),
      timers.every(this.#options.retentionIntervalMs ?? RETENTION_MS, () => this.#retain()),
      () => this.#cancelRoom(),
    );
    this.#keepRoom();
  }

  /** Applies the devices of `table`. Calls run one after the other. */
  configure(table: readonly DeviceConfig[]): Promise<void> {
    this.#changing = this.#changing.then(() => this.#configure(table));
    return this.#changing;
  }

  /** Opens new file handles and connections, as log rotation requires. */
  reopen(): void {
    for (const { consumer } of this.#running.values()) consumer?.reopen();
  }

  statuses(): readonly DeviceStatus[] {
    return [...this.#running.values()].map(
      ({ config, consumer, error }) =>
        consumer?.status() ?? { path: config.path, type: config.type, error, lagBytes: 0, delivered: 0 },
    );
  }

  /** Returns the last record of each stream that each device has received since the node's start. */
  marks(): readonly HeadUpdate[] {
    const running = [...this.#running.values()];
    const converts = running.some((one) => one.converts === true);
    return running.flatMap(({ config, consumer }) =>
      (consumer?.received ?? []).map(({ stream, ...mark }) => {
        const alters = converts || consumer?.hasAltered === true;
        return { stream, device: { device: config.path, file: config.options["file_path"] ?? "", ...mark, alters } };
      }),
    );
  }

  /** Idempotent. */
  async close(): Promise<void> {
    for (const cancel of this.#cancels.splice(0)) cancel();
    await this.#changing;
    await Promise.all([...this.#running.values()].map(async ({ consumer }) => consumer?.stop()));
    this.#running.clear();
  }

  async #configure(table: readonly DeviceConfig[]): Promise<void> {
    const wanted = new Map(table.map((config) => [config.uuid, config]));
    for (const [uuid, { consumer, config }] of this.#running) {
      if (wanted.has(uuid)) continue;
      this.#running.delete(uuid);
      await consumer?.stop();
      if (!table.some(({ path }) => path === config.path)) consumer?.forget();
    }
    for (const config of table) {
      if (!this.#running.has(config.uuid)) this.#running.set(config.uuid, this.#open(config));
    }
    this.#watch ??= new DeviceWatch(this.#options.minFreeBytes, this.#parts);
    this.#report();
  }

  #open(config: DeviceConfig): Running {
    const { salt, logger } = this.#parts;
    try {
      const { target, hmacAccessor, elideListResponses } = parseDevice(config.type, config.options);
      const device = openDevice(target, this.#world);
      const rewriter = new Rewriter({ hmacAccessor, elideListResponses, maxLineBytes: device.maxLineBytes }, salt);
      const consumer = new DeviceConsumer({ ...this.#parts, config, device, rewriter, onTried: () => this.#report() });
      consumer.start();
      const converts = elideListResponses || !hmacAccessor || Number.isFinite(device.maxLineBytes);
      return { config, consumer, error: "", converts };
    } catch (error) {
      logger.warn("an audit device cannot be used on this node", { device: config.path, error: asError(error) });
      return { config, consumer: undefined, error: asError(error).message };
    }
  }

  #report(): void {
    const statuses = this.statuses();
    const untried = [...this.#running.values()].find(({ consumer }) => consumer?.isTried === false);
    this.#watch?.judge(statuses, untried?.config.path);
    this.#metrics.devices.set(statuses.length);
    this.#metrics.failing.set(statuses.filter(({ error }) => error !== "").length);
    this.#metrics.lagBytes.set(statuses.reduce((sum, { lagBytes }) => sum + lagBytes, 0));
    const text = `${JSON.stringify(statuses)}\n`;
    if (text === this.#written || this.#writing) return;
    this.#writing = true;
    this.#parts.disk
      .replace(DEVICE_STATUS_FILE, utf8(text))
      .then(
        () => {
          this.#written = text;
        },
        (error: unknown) => {
          this.#parts.logger.debug("the status of the audit devices could not be stored", { error: asError(error) });
        },
      )
      .finally(() => {
        this.#writing = false;
      });
  }

  #keepRoom(): void {
    let intervalMs: number = ROOM_MS.ample;
    try {
      const { needsPass, isTight } = this.#room.look();
      if (needsPass) this.#retain();
      if (isTight) intervalMs = ROOM_MS.tight;
    } catch {
      // The periodic pass of the retention logs the error.
    }
    this.#cancelRoom = this.#parts.timers.after(intervalMs, () => this.#keepRoom());
  }

  #retain(): void {
    const watch = this.#watch;
    if (watch === undefined) return;
    const { disk, clock, record, keys, logger } = this.#parts;
    const consumers = [...this.#running.values()].map(({ consumer, config }) => consumer ?? waiting(config));
    const room = (retainedBytes: number) => this.#room.limits(retainedBytes);
    try {
      const { dropped, earlyBytes, cutUntilMs } = enforceRetention(this.#options, {
        disk,
        clock,
        consumers,
        record,
        keys,
        room,
      });
      for (const { records, devices } of dropped) for (const device of devices) watch.lost(device, records);
      const lost = dropped.reduce((sum, { records }) => sum + records, 0);
      this.#metrics.droppedRecords.add(lost);
      if (lost > 0) logger.error("audit records were deleted before all devices received them", { records: lost });
      this.#room.deleted(earlyBytes);
      this.#history.passed(cutUntilMs);
    } catch (error) {
      logger.warn("old audit records could not be deleted", { error: asError(error) });
    }
  }
}

/** The retention's view of a device that this node cannot have yet: it still needs all of its records. */
function waiting({ path, type, enabledMs }: DeviceConfig): RetentionConsumer {
  return {
    hasConsumed: (_segment, _bytes, changedMs) => changedMs < enabledMs,
    settledSeq: () => 0,
    status: () => ({ path, type, error: "", lagBytes: 0, delivered: 0 }),
  };
}
