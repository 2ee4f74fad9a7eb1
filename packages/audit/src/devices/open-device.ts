/** Creates a device from its configuration. */
import type { Clock, Slots, Timers } from "@strongroom/runtime";
import type { AuditDevice } from "./device.ts";
import { FileDevice } from "./file-device.ts";
import { httpDevice } from "./http-device.ts";
import { checkFilePath, type DeviceTarget } from "./options.ts";
import { socketDevice } from "./socket-device.ts";
import { syslogDevice } from "./syslog-device.ts";

export interface DeviceWorld {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly slots: Slots;
  /** The allowed directories for files. Empty: all except the system's. */
  readonly fileDirectories: readonly string[];
  /** Forbidden directories: the node's data and streams, with links resolved. */
  readonly ownDirectories: readonly string[];
  /** The budget of a file on the disk of one of these directories. */
  readonly minFreeBytes: number;
  readonly stdout: (bytes: Uint8Array) => Promise<void>;
}

/**
 * Does not open the device; the first write does. Throws `DeviceOptionError` for a path that this node does not allow.
 */
export function openDevice(target: DeviceTarget, world: DeviceWorld): AuditDevice {
  switch (target.type) {
    case "file": {
      const allowed = { directories: world.fileDirectories, own: world.ownDirectories };
      checkFilePath(target.path, allowed);
      return new FileDevice(target, { ...world, check: (path) => checkFilePath(path, allowed) });
    }
    case "stdout":
      return sink((lines) => world.stdout(Buffer.concat(lines)));
    case "discard":
      return sink(async () => {});
    case "socket":
      return socketDevice(target, world.timers);
    case "syslog":
      return syslogDevice(target, world.timers);
    case "http":
      return httpDevice(target);
  }
}

function sink(write: (lines: readonly Uint8Array[]) => Promise<void>): AuditDevice {
  return { maxLineBytes: Number.POSITIVE_INFINITY, settleMs: 0, write, reopen: () => {}, close: async () => {} };
}
