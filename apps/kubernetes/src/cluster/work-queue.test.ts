import { setImmediate as nextTurn } from "node:timers/promises";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { WorkQueue } from "./work-queue.ts";

/** Chooses the longest pause. */
const LONGEST = { below: (bound: number) => bound - 1 };

describe("WorkQueue", () => {
  it("runs each key after its last change, never twice at once, and within the bound", async () => {
    const steps = fc.array(fc.oneof(fc.constantFrom("a", "b", "c", "d"), fc.nat(3)), { maxLength: 30 });
    await fc.assert(
      fc.asyncProperty(steps, async (script) => {
        const changed = new Set<string>();
        const running = new Map<string, () => void>();
        const faults: unknown[] = [];
        const work = (key: string) =>
          new Promise<void>((resolve) => {
            if (running.has(key) || running.size >= 2) faults.push(key);
            changed.delete(key);
            running.set(key, resolve);
          });
        const finish = (key = ""): void => {
          running.get(key)?.();
          running.delete(key);
        };
        const queue = new WorkQueue({
          random: LONGEST,
          timers: new VirtualTime(),
          work,
          onError() {},
          concurrency: 2,
        });
        queue.start();
        for (const step of script) {
          if (typeof step === "number") finish([...running.keys()][step]);
          else queue.add(changed.add(step) && step);
          await nextTurn();
        }
        for (; running.size > 0; await nextTurn()) finish([...running.keys()][0]);
        expect([faults, [...changed]]).toEqual([[], []]);
      }),
      { numRuns: 50 },
    );
  });

  it("tries a failing key after growing pauses, while others run", async () => {
    const time = new VirtualTime();
    const runs: string[] = [];
    const work = async (key: string): Promise<void> => {
      runs.push(`${key} ${time.monotonicMs()}`);
      if (key === "bad") throw new Error("refused");
    };
    const queue = new WorkQueue({ random: LONGEST, timers: time, work, onError() {}, concurrency: 1 });
    for (const key of ["bad", "good"]) queue.add(key);
    queue.start();
    for (let i = 0; i < 10; i++) time.advance(await nextTurn(100));
    await queue.close();
    time.advance(60_000);
    expect(await nextTurn(runs)).toEqual(["bad 0", "good 0", "bad 100", "bad 300", "bad 700"]);
  });
});
