import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { freeDeadBuffers } from "./dead-buffers.ts";

const MIB = 1024 * 1024;

describe("freeDeadBuffers", () => {
  it("collects when buffers have piled up, and not again while they stay in use", () => {
    const time = new VirtualTime();
    const thread = { bytes: 30 * MIB, collections: 0 };
    freeDeadBuffers(time, { bytes: () => thread.bytes, collect: () => void thread.collections++ });
    const after = (mib: number): number => {
      thread.bytes = mib * MIB;
      time.advance(1000);
      return thread.collections;
    };
    expect([30, 32, 40, 40, 10, 13, 20].map(after)).toEqual([0, 0, 1, 1, 1, 1, 2]);
  });
});
