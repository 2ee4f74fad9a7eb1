import { describe, expect, it } from "vitest";
import { BodyMemory } from "./body-memory.ts";

const MIB = 1024 * 1024;

function node() {
  const shared = { counts: new SharedArrayBuffer(8), tokenCounts: new SharedArrayBuffer(8 * 4096) };
  return (slot: number) => new BodyMemory({ ...shared, slot, limitBytes: 128 * MIB });
}

describe("the share of a token", () => {
  it("counts its bodies on all workers, and leaves room for another token", () => {
    const worker = node();
    const workers = [worker(0), worker(1)] as const;
    const holds = [...workers, ...workers].map((memory) => memory.hold("greedy"));
    expect(holds.map((hold) => hold.take(24 * MIB))).toEqual([true, true, true, false]);
    holds[3]?.release();
    expect(workers[0].hold("other").take(16 * MIB)).toBe(true);
    expect(workers[0].hold("greedy").take(1000)).toBe(true);
  });

  it("is not multiplied by the other tokens of its tenant", () => {
    const memory = node()(0);
    const takes = (token: string, tenant: string, bytes: number): boolean => {
      const hold = memory.hold(token);
      hold.chargeTo(tenant);
      const isTaken = hold.take(bytes);
      if (!isTaken) hold.release();
      return isTaken;
    };
    for (let index = 0; index < 100; index++) takes(`token-${index}`, "greedy", MIB);
    expect(memory.usedBytes).toBe(84 * MIB);
    expect(takes("token", "other", 8 * MIB)).toBe(true);
  });

  it("is whole again when its requests have ended, or their worker was replaced", () => {
    const worker = node();
    const [first, second] = [worker(0), worker(1)];
    const hold = first.hold("token");
    expect([1000, 72 * MIB - 1000, 1].map((bytes) => hold.take(bytes))).toEqual([true, true, false]);
    hold.release();
    hold.release();
    expect(second.hold("token").take(72 * MIB)).toBe(true);
    worker(1);
    expect(first.hold("token").take(72 * MIB)).toBe(true);
  });
});
