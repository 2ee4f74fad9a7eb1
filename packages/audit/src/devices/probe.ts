/** Tests a device before it is enabled, by opening its file or connection. */
import { Slots } from "@strongroom/runtime";
import { inTime } from "./in-time.ts";
import { type DeviceWorld, openDevice } from "./open-device.ts";
import { parseDevice } from "./options.ts";

const PROBE_MS = 5_000;

/** Writes no record. Rejects with `DeviceOptionError` or the device's error. */
export async function probeDevice(
  type: string,
  options: Readonly<Record<string, string>>,
  world: Pick<DeviceWorld, "fileDirectories" | "ownDirectories" | "clock" | "timers">,
): Promise<void> {
  const device = openDevice(parseDevice(type, options).target, {
    ...world,
    minFreeBytes: 0,
    slots: new Slots(1),
    stdout: async () => {},
  });
  const abort = new AbortController();
  const { signal } = abort;
  try {
    await inTime(() => device.write([], signal), { timers: world.timers, timeoutMs: PROBE_MS, signal });
  } finally {
    abort.abort(new Error("the audit device was tested"));
    await device.close();
  }
}
