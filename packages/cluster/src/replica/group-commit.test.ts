import { toIndex, toTerm } from "@strongroom/raft";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ManualReplica, PEER, peerCommand, SELF } from "../testing/manual-replica.ts";
import { GroupCommit } from "./group-commit.ts";

/** After an entry at time 0 with so many commands of each node. */
function after(...shares: number[]): GroupCommit {
  const group = new GroupCommit();
  for (const [origin, commands] of shares.entries()) group.add(origin, commands);
  group.taken(0);
  return group;
}

describe("GroupCommit", () => {
  it("waits until the clients of all nodes are back", () => {
    const group = after(5, 5, 5);
    const waits = [0, 1, 2].map((origin) => {
      group.add(origin, 5);
      return group.waits(4 + origin);
    });
    expect(waits).toEqual([true, true, false]);
  });

  it.each([
    ["for few clients", after(3, 2, 2), 1, 4],
    ["with 16 commands", after(100, 100), 16, 4],
    ["after a pause", after(5, 5, 5), 1, 51],
  ])("does not wait %s", (_name, group, commands, nowMs) => {
    group.add(0, commands);
    expect(group.waits(nowMs)).toBe(false);
    expect(group.deadlineMs).toBeUndefined();
  });

  it("stops waiting for a node whose clients have left", () => {
    const group = after(1, 20);
    const waits = [20, 40, 60, 80].map((nowMs) => {
      group.add(0, 1);
      const result = group.waits(nowMs);
      group.taken(nowMs + 10);
      return result;
    });
    expect(waits).toEqual([true, true, true, false]);
  });

  it("ends a wait within 10 ms, and within the time from the last entry to its first command", () => {
    const arrivals = fc.array(fc.tuple(fc.nat(12), fc.nat(4), fc.integer({ min: 1, max: 9 })), { minLength: 30 });
    fc.assert(
      fc.property(arrivals, (steps) => {
        const group = new GroupCommit();
        let [nowMs, takenMs] = [0, 0];
        let firstMs: number | undefined;
        for (const [pauseMs, origin, commands] of steps) {
          nowMs += pauseMs;
          firstMs ??= nowMs;
          group.add(origin, commands);
          if (group.waits(nowMs)) {
            expect(group.deadlineMs).toBeGreaterThan(nowMs);
            expect(group.deadlineMs).toBeLessThanOrEqual(firstMs + Math.min(10, firstMs - takenMs));
          } else {
            group.taken(nowMs);
            [takenMs, firstMs] = [nowMs, undefined];
          }
        }
      }),
    );
  });
});

describe("a leader that waits for a group", () => {
  function waiting() {
    const one = new ManualReplica({ voters: [SELF] });
    one.lead();
    one.hear([{ type: "propose", batch: 1, commands: Array.from({ length: 10 }, (_, i) => peerCommand(1 + i)) }]);
    const entries = one.appended.length;
    one.monotonicMs += 4;
    one.hear([{ type: "propose", batch: 2, commands: [peerCommand(11)] }]);
    expect(one.appended).toHaveLength(entries);
    expect(one.replica.deadlineMs).toBe(one.monotonicMs + 4);
    return { one, entries };
  }

  it("appends at its deadline without further input", () => {
    const { one, entries } = waiting();
    one.monotonicMs += 4;
    one.settle();
    expect(one.appended).toHaveLength(entries + 1);
    expect(one.replica.deadlineMs).toBeUndefined();
  });

  it("drops the commands when it loses its leadership, and notifies their node", () => {
    const { one, entries } = waiting();
    one.hear([{ type: "MsgHeartbeat", from: PEER, to: SELF, term: toTerm(9), commit: toIndex(1), readPosition: 0 }]);
    expect(one.said("proposal-dropped")).toMatchObject([{ batch: 2, reason: "not-leader" }]);
    expect(one.appended).toHaveLength(entries);
    expect(one.replica.deadlineMs).toBeUndefined();
  });
});
