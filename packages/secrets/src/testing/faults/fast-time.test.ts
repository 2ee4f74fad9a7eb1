import { sleep } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { describe, expect, it, onTestFinished } from "vitest";
import { FastTime } from "./fast-time.ts";

describe("FastTime", () => {
  it("uses up a limit by the pauses of its own work, and by no others", async () => {
    const time = new FastTime();
    onTestFinished(() => time.restore());
    const limit = AbortSignal.timeout(5);
    await sleep(nodeTimers, 10);
    expect(limit.aborted).toBe(false);
    await time.run(() => sleep(nodeTimers, 10));
    expect(limit.aborted).toBe(true);
  });
});
