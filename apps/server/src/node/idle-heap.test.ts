import { execFile } from "node:child_process";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { type ThreadHeap, threadHeap, trimIdleHeap, workerHeap } from "./idle-heap.ts";

const MIB = 1024 * 1024;

class FakeHeap implements ThreadHeap {
  bytes = 50 * MIB;
  busy = 0;
  collections = 0;

  utilization(): number {
    return this.busy;
  }

  committedBytes(): number {
    return this.bytes;
  }

  collect(): void {
    this.collections++;
    this.bytes = 20 * MIB;
  }
}

function trimmed(): { readonly heap: FakeHeap; readonly minutes: (count: number) => void; readonly stop: () => void } {
  const time = new VirtualTime();
  const heap = new FakeHeap();
  const stop = trimIdleHeap(time, heap);
  return { heap, minutes: (count) => time.advance(count * 60_000), stop };
}

describe("trimIdleHeap", () => {
  it("collects once after the start, and again only after the heap has grown", () => {
    const { heap, minutes } = trimmed();
    minutes(10);
    expect(heap.collections).toBe(1);
    heap.bytes = 22 * MIB;
    minutes(10);
    expect(heap.collections).toBe(1);
    heap.bytes = 90 * MIB;
    minutes(10);
    expect(heap.collections).toBe(2);
  });

  it("leaves a worker its compiled code after an ordinary burst, and collects after large writes", () => {
    const { heap, minutes } = trimmed();
    Object.assign(heap, { bytes: 25 * MIB, growthBytes: workerHeap().growthBytes });
    minutes(1);
    expect(heap.collections).toBe(1);
    heap.bytes += 25 * MIB;
    minutes(10);
    expect(heap.collections).toBe(1);
    heap.bytes += 25 * MIB;
    minutes(1);
    expect(heap.collections).toBe(2);
  });

  it("returns the memory of a burst that directly follows a collection", () => {
    const { heap, minutes } = trimmed();
    minutes(0.25);
    heap.bytes = 200 * MIB;
    minutes(1);
    expect(heap.collections).toBe(2);
  });

  it("never interrupts a busy thread", () => {
    const { heap, minutes } = trimmed();
    heap.busy = 0.5;
    minutes(10);
    expect(heap.collections).toBe(0);
    heap.busy = 0.01;
    minutes(1);
    expect(heap.collections).toBe(1);
  });

  it("collects at most every five minutes in a thread with some work", () => {
    const { heap, minutes } = trimmed();
    heap.busy = 0.05;
    for (let minute = 0; minute < 10; minute++) {
      heap.bytes += 30 * MIB;
      minutes(1);
    }
    expect(heap.collections).toBe(2);
  });

  it("ends when it is stopped", () => {
    const { heap, minutes, stop } = trimmed();
    stop();
    minutes(10);
    expect(heap.collections).toBe(0);
  });

  it("collects the garbage of a real thread", async () => {
    const gone = new WeakRef({ garbage: true });
    // A weak reference keeps its object until the end of the turn that created it.
    await setImmediate();
    threadHeap().collect();
    await setImmediate();
    expect(gone.deref()).toBeUndefined();
  });

  it("returns the pages that a burst has left nearly empty", async () => {
    const script = `
      const { threadHeap } = await import(${JSON.stringify(new URL("idle-heap.ts", import.meta.url).href)});
      const heap = threadHeap();
      const before = heap.committedBytes();
      let objects = Array.from({ length: 400_000 }, (_, index) => ({ index }));
      objects = objects.filter(({ index }) => index % 100 === 0);
      const burst = heap.committedBytes();
      heap.collect();
      setImmediate(() => console.log([burst - before, heap.committedBytes() - before, objects.length].join(" ")));`;
    const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=source", "--eval", script]);
    const [burstBytes, leftBytes] = stdout.split(" ").map(Number);
    expect(burstBytes).toBeGreaterThan(10 * MIB);
    expect(leftBytes).toBeLessThan(2 * MIB);
  });
});
