import { STEPS_OF_A_ROW } from "@strongroom/storage";
import { describe, expect, it, vi } from "vitest";
import { openCluster } from "../testing/memory-cluster.ts";

const ROWS_MAX = 50;

describe("the search for gaps", () => {
  it("pauses between the mounts that can have a bridge", async () => {
    const onOverrun = vi.fn();
    const cluster = await openCluster({ pauses: { stepsMax: ROWS_MAX * STEPS_OF_A_ROW, onOverrun } });
    for (let n = 0; n < 3 * ROWS_MAX; n++) await cluster.write(`sys/auth/users${n}`, { type: "userpass" });
    onOverrun.mockClear();
    await cluster.read("sys/conditions");
    // With the record of an import, it also lists the users of each mount.
    await cluster.write("sys/import-record/part", { content: "{}" });
    await cluster.read("sys/conditions");
    await cluster.read("sys/bridge");
    expect(onOverrun).not.toHaveBeenCalled();
  });
});
