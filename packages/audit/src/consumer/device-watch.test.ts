import { tmpdir } from "node:os";
import { join } from "node:path";
import { MetricsRegistry } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { controlFreeSpace } from "../testing/free-space.ts";
import type { DeviceStatus } from "./device-consumer.ts";
import { DeviceWatch } from "./device-watch.ts";

const MIB = 1024 * 1024;

/** Returns a watch, and a function that judges the device `file/` and lists the raised conditions. */
function open() {
  const metrics = new MetricsRegistry();
  const created = vi.spyOn(metrics, "condition");
  const watch = new DeviceWatch(MIB, { metrics, clock: new VirtualTime() });
  const judge = (status: Partial<DeviceStatus>, untried?: string): string[] => {
    watch.judge([{ path: "file/", type: "file", error: "", lagBytes: 0, delivered: 0, ...status }], untried);
    return created.mock.results.flatMap((result) => {
      if (result.type !== "return") return [];
      const { kind, subjects, doubt } = result.value.state();
      return doubt ?? subjects.map(({ name, detail }) => `${kind.name} ${name}: ${detail}`);
    });
  };
  return { watch, judge };
}

describe("the conditions of a device", () => {
  it("are unknown after a start, tell a failure from a pause, and end with them", () => {
    const { judge } = open();
    const lost = "a device may have lost records before the node's start";
    expect(judge({}, "file/")).toEqual([...Array(3).fill("file/ has not taken a record yet"), lost]);
    expect(judge({ error: "broken" })).toContain(lost);
    expect(judge({})).toEqual([]);
    expect(judge({ error: "broken" })).toEqual(["audit_device_failing file/: broken"]);
    expect(judge({ error: "full", isPaused: true })).toEqual(["audit_device_paused file/: full"]);
    expect(judge({})).toEqual([]);
  });

  it("count lost records until the device has caught up or is disabled", () => {
    const { watch, judge } = open();
    for (const records of [2, 3]) watch.lost("file/", records);
    for (const behind of [{ lagBytes: MIB }, { error: "broken" }])
      expect(judge(behind)).toContain("audit_records_dropped file/: it has lost 5 records");
    expect(judge({ lagBytes: MIB - 1 })).toEqual([]);
    for (const device of ["file/", "disabled/"]) watch.lost(device, 1);
    expect(judge({ lagBytes: MIB })).toEqual(["audit_records_dropped file/: it has lost 1 records"]);
  });

  it("warn of a working device whose file shares a disk that is nearly full", () => {
    const sharedFile = join(tmpdir(), "audit.log");
    const [{ judge }, space] = [open(), controlFreeSpace()];
    const raised = [4 * MIB, 4 * MIB - 1, 5 * MIB - 1, 5 * MIB].map((freeBytes) => {
      space.freeBytes = freeBytes;
      return judge({ sharedFile });
    });
    const warning = (free: number) => `audit_device_shares_disk file/: ${free} MiB are free beside ${sharedFile}`;
    expect(raised).toEqual([[], [warning(4)], [warning(5)], []]);
    space.freeBytes = 0;
    expect(judge({ sharedFile, error: "broken" })).toEqual(["audit_device_failing file/: broken"]);
    expect(judge({ sharedFile: join(tmpdir(), "no such folder", "audit.log") })).toEqual([]);
  });
});
