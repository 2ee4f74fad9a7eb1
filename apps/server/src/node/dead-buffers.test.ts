import { EventEmitter } from "node:events";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { freeDeadBuffers } from "./dead-buffers.ts";

const MIB = 1024 * 1024;

function watched() {
  const time = new VirtualTime();
  const port = new EventEmitter();
  const thread = { bytes: 30 * MIB, looks: 0, collections: 0 };
  const bytes = (): number => {
    thread.looks++;
    return thread.bytes;
  };
  freeDeadBuffers({ clock: time, timers: time, port }, { bytes, collect: () => void thread.collections++ });
  return { time, port, thread };
}

describe("freeDeadBuffers", () => {
  it("collects when buffers have piled up, and not again while they stay in use", () => {
    const { time, thread } = watched();
    const after = (mib: number): number => {
      thread.bytes = mib * MIB;
      time.advance(1000);
      return thread.collections;
    };
    expect([30, 32, 40, 40, 10, 13, 20].map(after)).toEqual([0, 0, 1, 1, 1, 1, 2]);
  });

  it("looks once a second in a quiet thread, and ten times in a busy one", () => {
    const { time, port, thread } = watched();
    time.advance(5000);
    expect(thread.looks).toBe(5);
    for (let ms = 0; ms < 1000; ms++) {
      time.advance(1);
      port.emit("message");
    }
    expect(thread.looks).toBe(15);
  });
});
